//! Writes the pages from their templates.

use super::{
    Profile,
    assets::{Folder, compress},
    bindings,
    manifest::Example,
};
use crate::failure::{Failure, OrFail};
use std::{fs, path::Path};

const PAGE: &str = include_str!("../../page/page.html");
const FRONT: &str = include_str!("../../page/front.html");
const LINK: &str = include_str!("../../page/link.html");

/// Writes an example's page to `out/NAME/index.html`.
pub fn write_example(
    out: &Path,
    example: &Example,
    version: &str,
    shell: &Folder,
    folder: &Folder,
    files: Option<&Folder>,
    profile: Profile,
) -> Result<(), Failure> {
    let files = files.map(|files| format!("../assets/{}", files.name)).unwrap_or_default();
    let values = [("title", &*example.title), ("about", &example.about), ("version", version)];
    let others = [("settings", "../config.json"), ("files", &files), ("prelude", ""), ("canvas", "")];
    let text = render(&example.name, "../assets", shell, folder, &[&values[..], &others].concat())?;
    write(&out.join(&example.name), &text, profile)
}

/// Returns the page for a module. `parent` leads from the page to both folders.
pub fn render(
    name: &str,
    parent: &str,
    shell: &Folder,
    folder: &Folder,
    values: &[(&str, &str)],
) -> Result<String, Failure> {
    let module = folder.path.join(bindings::module(name));
    let own = [
        ("shell", &*format!("{parent}/{}", shell.name)),
        ("script", &format!("{parent}/{}/{}", folder.name, bindings::script(name))),
        ("module", &format!("{parent}/{}/{}", folder.name, bindings::module(name))),
        ("size", &fs::metadata(&module).or_fail(&module)?.len().to_string()),
    ];
    Ok(fill(PAGE, &[&own, values].concat()))
}

/// Writes the front page to `out/index.html`. With a single example, it redirects there.
pub fn write_front(out: &Path, examples: &[Example], shell: &Folder, profile: Profile) -> Result<(), Failure> {
    let links: String = examples.iter().map(link).collect();
    let lead = if examples.len() == 1 { "always" } else { "invited" };
    let shell = format!("assets/{}", shell.name);
    let text = fill(FRONT, &[("shell", &shell), ("first", &examples[0].name), ("lead", lead)]);
    // The links are already HTML, so they aren't escaped again.
    write(out, &text.replace("<!-- links -->", &links), profile)
}

fn link(example: &Example) -> String {
    fill(LINK, &[("name", &example.name), ("title", &example.title), ("about", &example.about)])
}

pub fn write(folder: &Path, text: &str, profile: Profile) -> Result<(), Failure> {
    let path = folder.join("index.html");
    fs::create_dir_all(folder).or_fail(folder)?;
    fs::write(&path, text).or_fail(&path)?;
    compress(&path, profile)
}

/// Replaces every `{{name}}` in the template with its escaped value.
fn fill(template: &str, values: &[(&str, &str)]) -> String {
    let mut parts = template.split("{{");
    let mut text = parts.next().unwrap_or_default().to_string();
    for part in parts {
        let (name, rest) = part.split_once("}}").expect("templates close their braces");
        let value = values.iter().find(|(known, _)| *known == name).map(|(_, value)| value);
        text.push_str(&escape(value.expect("templates use only known names")));
        text.push_str(rest);
    }
    text
}

fn escape(value: &str) -> String {
    value.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn example(name: &str) -> Example {
        Example {
            name: name.into(),
            title: "Pen & <Paper>".into(),
            about: "Say \"hello\".".into(),
            hidden: false,
            files: None,
            worker: None,
            features: None,
        }
    }

    fn shell() -> Folder {
        Folder { name: "page-0123456789abcdef".into(), path: "assets/page-0123456789abcdef".into() }
    }

    /// Returns the page for a five-byte module.
    fn page() -> String {
        let out = tempfile::tempdir().expect("a temporary folder");
        let folder = Folder { name: "pen-fedcba9876543210".into(), path: out.path().join("module") };
        fs::create_dir(&folder.path).expect("the folder is writable");
        fs::write(folder.path.join("pen_bg.wasm"), "12345").expect("the folder is writable");
        write_example(out.path(), &example("pen"), "1.2.3", &shell(), &folder, None, Profile::WebTest)
            .expect("the folder is writable");
        fs::read_to_string(out.path().join("pen/index.html")).expect("a page")
    }

    fn front(examples: &[Example]) -> String {
        let out = tempfile::tempdir().expect("a temporary folder");
        write_front(out.path(), examples, &shell(), Profile::WebTest).expect("the folder is writable");
        fs::read_to_string(out.path().join("index.html")).expect("a page")
    }

    #[test]
    fn a_page_names_its_module_and_the_size() {
        let page = page();
        assert!(page.contains("data-module=\"../assets/pen-fedcba9876543210/pen_bg.wasm\""), "{page}");
        assert!(page.contains("data-size=\"5\""), "{page}");
        assert!(page.contains("../assets/page-0123456789abcdef/page.js"), "{page}");
    }

    #[test]
    fn titles_and_descriptions_are_escaped() {
        let page = page();
        assert!(page.contains("<h1>Pen &amp; &lt;Paper&gt;</h1>"), "{page}");
        assert!(page.contains("content=\"Say &quot;hello&quot;.\""), "{page}");
    }

    #[test]
    fn pages_work_when_the_server_forbids_inline_scripts_and_styles() {
        for page in [page(), front(&[example("pen")])] {
            let scripts = page.split("<script").skip(1);
            assert!(scripts.clone().count() > 0);
            assert!(scripts.clone().all(|script| script.contains(" src=") && script.contains("></script>")), "{page}");
            assert!(!page.contains("<style") && !page.contains(" style=") && !page.contains(" onclick="), "{page}");
        }
    }

    #[test]
    fn the_front_page_redirects_when_there_is_one_example() {
        assert!(front(&[example("pen")]).contains("data-first=\"pen\" data-lead=\"always\""));
        let two = front(&[example("pen"), example("ink")]);
        assert!(two.contains("data-first=\"pen\" data-lead=\"invited\""), "{two}");
        assert!(two.contains("href=\"pen/index.html\"") && two.contains("href=\"ink/index.html\""), "{two}");
    }
}
