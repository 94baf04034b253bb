//! JSON objects whose values stay text until somebody asks for them.
//!
//! A tree of values takes forty times the memory of its file, and would round numbers that have to be saved as they came.

use serde::{
    Deserialize, Serialize,
    de::{self, IgnoredAny, Visitor},
};
use serde_json::Deserializer;
use std::{borrow::Cow, fmt};

/// The maximum number of fields in an object. Excalidraw's elements have about 35.
const FIELDS_MAX: usize = 256;

/// Why a text isn't the expected JSON.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum JsonError {
    #[error("the file is incomplete: it breaks off in line {line}; copy or download it again")]
    Incomplete { line: usize },
    #[error("the file is damaged in line {line}, column {column}")]
    Damaged { line: usize, column: usize },
    #[error("the file has more than {limit} elements, which is the limit")]
    TooMany { limit: usize },
    #[error("it is a JSON file, but it has no drawing inside")]
    OtherData,
}

/// The names of an object's fields, and their values as JSON.
#[derive(Clone, Debug, Default)]
pub struct Object<'a>(Vec<(Cow<'a, str>, Cow<'a, str>)>);

impl<'a> Object<'a> {
    pub fn parse(json: &'a str) -> Option<Self> {
        Some(entries(json, FIELDS_MAX)?.into_iter().collect())
    }

    /// Parses an object that has a long list under one of `names`. Stops as soon as that list is longer than `limit`.
    pub fn with_list(json: &'a str, names: &[&str], limit: usize) -> Result<(Self, Option<Vec<&'a str>>), JsonError> {
        let (mut fields, mut list) = (Vec::new(), None);
        Cursor::read(json, |cursor| {
            cursor.fields(|name, cursor| {
                match names.contains(&&*name) {
                    true => list = Some(cursor.list(limit)?),
                    false if fields.len() < FIELDS_MAX => fields.push((name, cursor.value()?)),
                    false => return Err(JsonError::OtherData),
                }
                Ok(())
            })
        })?;
        Ok((fields.into_iter().collect(), list))
    }

    pub fn get(&self, name: &str) -> Option<&str> {
        self.0.iter().find(|(known, _)| known == name).map(|(_, value)| &**value)
    }

    /// Returns a value unless it is `null`.
    pub fn present(&self, name: &str) -> Option<&str> {
        self.get(name).filter(|value| *value != "null")
    }

    pub fn text(&self, name: &str) -> Option<Cow<'_, str>> {
        text(self.get(name)?)
    }

    /// Returns whether a field is this text, which must need no escapes.
    pub fn says(&self, name: &str, text: &str) -> bool {
        self.get(name).and_then(|value| value.strip_prefix('"')?.strip_suffix('"')) == Some(text)
    }

    pub fn is_true(&self, name: &str) -> bool {
        self.get(name) == Some("true")
    }

    /// Returns a number, even if a script has put it in quotes. Excalidraw accepts that, too.
    pub fn number(&self, name: &str) -> Option<f64> {
        self.get(name)?.trim_matches('"').parse().ok().filter(|number: &f64| number.is_finite())
    }

    pub fn object(&self, name: &str) -> Object<'_> {
        self.get(name).and_then(Object::parse).unwrap_or_default()
    }

    pub fn fields(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|(name, value)| (&**name, &**value))
    }

    /// Sets a field to a value that is JSON already.
    pub fn set_json(&mut self, name: impl Into<Cow<'a, str>>, json: impl Into<Cow<'a, str>>) {
        let (name, json) = (name.into(), json.into());
        match self.0.iter_mut().find(|(known, _)| *known == name) {
            Some((_, value)) => *value = json,
            None => self.0.push((name, json)),
        }
    }

    pub fn set(&mut self, name: &'a str, value: impl Serialize) {
        self.set_json(name, to_json(value));
    }

    /// Sets a number without the `.0` that Excalidraw wouldn't write.
    pub fn set_number(&mut self, name: &'a str, number: impl fmt::Display) {
        self.set_json(name, number.to_string());
    }

    pub fn retain(&mut self, keep: impl Fn(&str) -> bool) {
        self.0.retain(|(name, _)| keep(name));
    }

    /// Appends the object. With an `indent`, each field has a line of its own.
    pub fn write(&self, json: &mut String, indent: Option<&str>) {
        json.push('{');
        for (index, (name, value)) in self.fields().enumerate() {
            json.push_str(if index > 0 { "," } else { "" });
            if let Some(indent) = indent {
                json.extend(["\n", indent, "  "]);
            }
            match name.bytes().all(|letter| letter.is_ascii_alphanumeric()) {
                true => json.extend(["\"", name, "\""]),
                false => json.push_str(&to_json(name)),
            }
            json.extend([if indent.is_some() { ": " } else { ":" }, value]);
        }
        if let Some(indent) = indent {
            json.extend(["\n", indent]);
        }
        json.push('}');
    }

    pub fn to_json(&self) -> String {
        let mut json = String::new();
        self.write(&mut json, None);
        json
    }
}

impl<'a> FromIterator<(Cow<'a, str>, &'a str)> for Object<'a> {
    fn from_iter<T: IntoIterator<Item = (Cow<'a, str>, &'a str)>>(fields: T) -> Self {
        let mut object = Self(Vec::with_capacity(40));
        fields.into_iter().for_each(|(name, value)| object.set_json(name, value));
        object
    }
}

pub fn to_json(value: impl Serialize) -> String {
    serde_json::to_string(&value).expect("texts, numbers and lists can be written as JSON")
}

/// Returns the fields of an object, unless it has more than `limit`.
pub fn entries(json: &str, limit: usize) -> Option<Vec<(Cow<'_, str>, &str)>> {
    let mut fields = Vec::new();
    let read = Cursor(json).fields(|name, cursor| {
        fields.push((name, cursor.value()?));
        if fields.len() > limit { Err(JsonError::TooMany { limit }) } else { Ok(()) }
    });
    read.ok().map(|()| fields)
}

/// Returns the values in a list. Stops as soon as there are more than `limit`.
pub fn list(json: &str, limit: usize) -> Result<Vec<&str>, JsonError> {
    Cursor::read(json, |cursor| cursor.list(limit))
}

/// Reads a string. Half of an emoji, which JavaScript leaves when it cuts a text, is dropped.
pub fn text(json: &str) -> Option<Cow<'_, str>> {
    let inside = json.strip_prefix('"')?.strip_suffix('"')?;
    if !inside.contains('\\') {
        return Some(inside.into());
    }
    Some(Text::deserialize(&mut Deserializer::from_str(json)).ok()?.0)
}

/// Returns the numbers in a flat list, or in a part of one. Other values are NaN.
pub fn numbers(json: &str) -> impl Iterator<Item = f64> {
    let values = json.split(',').map(|value| value.trim_matches(|it: char| matches!(it, '[' | ']') || it <= ' '));
    values.filter(|value| !value.is_empty()).map(|value| value.parse().unwrap_or(f64::NAN))
}

/// Removes the spaces and line breaks between the parts of a value.
pub fn compact(json: &str) -> Cow<'_, str> {
    if !json.starts_with(['[', '{']) || !json.bytes().any(|byte| byte <= b' ') {
        return json.into();
    }
    let (mut is_in_text, mut is_escaped) = (false, false);
    let is_needed = |letter: &char| {
        is_in_text ^= *letter == '"' && !is_escaped;
        is_escaped = *letter == '\\' && !is_escaped;
        is_in_text || *letter > ' '
    };
    json.chars().filter(is_needed).collect()
}

/// A string that is read as bytes, because `serde_json` refuses half surrogates otherwise.
struct Text<'a>(Cow<'a, str>);

impl<'a> Deserialize<'a> for Text<'a> {
    fn deserialize<D: de::Deserializer<'a>>(parser: D) -> Result<Self, D::Error> {
        parser.deserialize_bytes(Text("".into()))
    }
}

impl<'a> Visitor<'a> for Text<'a> {
    type Value = Self;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a text")
    }

    fn visit_borrowed_bytes<E: de::Error>(self, bytes: &'a [u8]) -> Result<Self, E> {
        Ok(Self(String::from_utf8_lossy(bytes)))
    }

    fn visit_bytes<E: de::Error>(self, bytes: &[u8]) -> Result<Self, E> {
        Ok(Self(bytes.utf8_chunks().map(|chunk| chunk.valid()).collect::<String>().into()))
    }
}

/// The rest of a text. It splits one object or list into its values, which `serde_json` checks without keeping them.
struct Cursor<'a>(&'a str);

impl<'a> Cursor<'a> {
    /// Reads a whole text. If that isn't what `read` expects, the error says whether and where it is damaged.
    fn read<T>(json: &'a str, read: impl FnOnce(&mut Self) -> Result<T, JsonError>) -> Result<T, JsonError> {
        let mut cursor = Self(json);
        match read(&mut cursor) {
            Ok(value) if cursor.0.trim_ascii().is_empty() => Ok(value),
            Err(error @ JsonError::TooMany { .. }) => Err(error),
            _ => Err(match serde_json::from_str::<IgnoredAny>(json) {
                Ok(_) => JsonError::OtherData,
                Err(error) if error.is_eof() => JsonError::Incomplete { line: error.line() },
                Err(error) => JsonError::Damaged { line: error.line(), column: error.column() },
            }),
        }
    }

    fn skip(&mut self, sign: char) -> Result<(), JsonError> {
        self.0 = self.0.trim_ascii_start().strip_prefix(sign).ok_or(JsonError::OtherData)?;
        Ok(())
    }

    fn value(&mut self) -> Result<&'a str, JsonError> {
        let mut values = Deserializer::from_str(self.0).into_iter::<IgnoredAny>();
        values.next().and_then(Result::ok).ok_or(JsonError::OtherData)?;
        let (value, rest) = self.0.split_at(values.byte_offset());
        self.0 = rest;
        Ok(value.trim_ascii_start())
    }

    /// Calls `read` for each of the parts between two brackets.
    fn parts(
        &mut self,
        [open, close]: [char; 2],
        mut read: impl FnMut(&mut Self) -> Result<(), JsonError>,
    ) -> Result<(), JsonError> {
        self.skip(open)?;
        if self.skip(close).is_ok() {
            return Ok(());
        }
        loop {
            read(self)?;
            if self.skip(',').is_err() {
                return self.skip(close);
            }
        }
    }

    /// Calls `read` with the name of each field, and with the cursor at its value.
    fn fields(
        &mut self,
        mut read: impl FnMut(Cow<'a, str>, &mut Self) -> Result<(), JsonError>,
    ) -> Result<(), JsonError> {
        self.parts(['{', '}'], |cursor| {
            let name = text(cursor.value()?).ok_or(JsonError::OtherData)?;
            cursor.skip(':')?;
            read(name, cursor)
        })
    }

    fn list(&mut self, limit: usize) -> Result<Vec<&'a str>, JsonError> {
        let mut list = Vec::new();
        self.parts(['[', ']'], |cursor| {
            list.push(cursor.value()?);
            if list.len() > limit { Err(JsonError::TooMany { limit }) } else { Ok(()) }
        })?;
        Ok(list)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn values_are_written_as_they_were_read() {
        let json = r#"{"a":0.30000000000000004,"b\"":"Tea \ud83c","c":[1e400,{"d":null}]}"#;
        let object = Object::parse(json).unwrap();
        assert_eq!(object.to_json(), json);
        assert_eq!((object.number("a"), object.text("b\"").unwrap()), (Some(0.1 + 0.2), "Tea ".into()));
    }

    #[test]
    fn only_spaces_outside_texts_are_removed() {
        assert_eq!(compact("[ \"a \\\" b\\\\\",\n\t{ \"c d\": 1 } ]"), r#"["a \" b\\",{"c d":1}]"#);
    }

    #[test]
    fn a_long_list_is_refused_before_its_end_is_read() {
        let error = Object::with_list(r#"{"elements":[1,2,3, this is never read"#, &["elements"], 2).unwrap_err();
        assert_eq!(error, JsonError::TooMany { limit: 2 });
    }
}
