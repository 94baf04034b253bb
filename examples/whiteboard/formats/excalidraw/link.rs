//! The links of elements.

use super::kept::{self, VALUES};
use crate::{
    board::{ADDRESS_BYTES_MAX, FileFields},
    formats::json::{self, Object},
};

/// Where an element leads. Anybody on the board may have written it.
#[derive(Clone, Debug, PartialEq)]
pub struct Link {
    pub address: String,
    /// Whether Excalidraw shows that page inside the element.
    pub is_embedded: bool,
}

impl Link {
    pub fn of(fields: &FileFields) -> Option<Self> {
        let [address, kind] = match Some(fields.as_str()).filter(|fields| fields.contains("\"link\":"))? {
            earlier if earlier.starts_with('[') => {
                let parts: serde_json::Value = serde_json::from_str(earlier).ok()?;
                ["link", "type"].map(|name| parts[0][name][0].as_str().map(String::from))
            }
            kept => {
                let kept = Object::parse(kept)?;
                ["link", "type"].map(|name| kept.object(VALUES).text(name).map(String::from))
            }
        };
        let (address, is_embedded) =
            (address?.trim().to_owned(), matches!(kind.as_deref(), Some("embeddable" | "iframe")));
        (1..=ADDRESS_BYTES_MAX).contains(&address.len()).then_some(Self { address, is_embedded })
    }

    /// Completes what somebody has typed, such as `example.com`. Returns `None` if the board wouldn't open it.
    pub fn typed(text: &str) -> Option<Self> {
        let host = text.split(['/', ':', '?']).next().filter(|host| host.contains('.') && !host.contains(' '));
        let scheme = host.map_or("", |host| if host.contains('@') { "mailto:" } else { "https://" });
        let link = Self { address: format!("{scheme}{text}"), is_embedded: false };
        (link.address.len() <= ADDRESS_BYTES_MAX && link.target().is_some()).then_some(link)
    }

    /// Returns the fields of a new element with this link.
    pub fn into_fields(self) -> Option<FileFields> {
        super::extras::with_value("", "link", json::to_json(&self.address)).try_into().ok()
    }

    /// Returns the element that a link within a drawing names. See [`had_id`].
    pub fn element(&self) -> Option<&str> {
        let (_, query) = self.address.split_once('?')?;
        query.split(['&', '#']).find_map(|parameter| parameter.strip_prefix("element="))
    }

    /// Returns the address to open, in plain ASCII. Returns `None` unless it is a web page or a mail address.
    pub fn target(&self) -> Option<String> {
        let lowercase = self.address.to_ascii_lowercase();
        let is_allowed = ["http://", "https://", "mailto:"].iter().any(|scheme| lowercase.starts_with(scheme));
        let escaped = |byte: u8| match byte.is_ascii_graphic() && !b"\"<>\\^`{|}".contains(&byte) {
            true => char::from(byte).to_string(),
            false => format!("%{byte:02X}"),
        };
        is_allowed.then(|| self.address.bytes().map(escaped).collect())
    }
}

/// Returns whether an element, or one of its groups, had this id in its file.
pub fn had_id(fields: &FileFields, id: &str) -> bool {
    let kept = Some(fields.as_str()).filter(|fields| fields.contains(id)).and_then(Object::parse);
    kept.map(|kept| kept::wish(&kept)).is_some_and(|wish| wish.id.iter().chain(&wish.groups).any(|known| known == id))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_pages_and_mail_addresses_open() {
        let target = |address: &str| Link { address: address.into(), is_embedded: false }.target();
        for address in
            ["javascript:alert(1)", "file:///etc/passwd", "data:text/html,x", "--help", "/bin/sh", "httpx://a"]
        {
            assert_eq!(target(address), None, "{address}");
        }
        assert_eq!(target("mailto:a@example.com").as_deref(), Some("mailto:a@example.com"));
        assert_eq!(
            target("HTTPS://example.com/ä \"\n?a=%20").as_deref(),
            Some("HTTPS://example.com/%C3%A4%20%22%0A?a=%20")
        );
    }
}
