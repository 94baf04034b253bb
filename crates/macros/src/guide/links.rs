//! Rewrites the links of a page of the manual for rustdoc. `tests/library/docs/links.rs` tests this file.

/// Rewrites each `[text](target)` outside code blocks.
pub fn with_rustdoc_links(page: &str, modules: &[String]) -> String {
    let parts = page.split("```").enumerate().map(|(number, part)| match number % 2 {
        0 => rewrite_prose(part, modules),
        _ => part.to_owned(),
    });
    parts.collect::<Vec<_>>().join("```")
}

fn rewrite_prose(mut prose: &str, modules: &[String]) -> String {
    let mut output = String::new();
    while let Some((before, after)) = prose.split_once("](") {
        let Some((before, text)) = before.rsplit_once('[') else { break };
        let Some((target, rest)) = after.split_once(')') else { break };
        match before.strip_suffix('!') {
            // Pictures aren't part of the package.
            Some(before) => output.push_str(before),
            None => output.extend([before, &link(text, target, modules)]),
        }
        prose = rest;
    }
    output + prose
}

fn link(text: &str, target: &str, modules: &[String]) -> String {
    let (file, heading) = target.split_at(target.find('#').unwrap_or(target.len()));
    let module = file.trim_end_matches(".md").replace('-', "_");
    if file.is_empty() || file.contains(':') {
        format!("[{text}]({target})")
    } else if modules.contains(&module) {
        format!("[{text}](crate::guide::{module}{heading})")
    } else if file == "../src/lib.rs" {
        format!("[{text}](crate)")
    } else {
        let path = file.strip_prefix("../").map_or_else(|| format!("docs/{file}"), str::to_owned);
        if text.contains(&path) { text.to_owned() } else { format!("{text} (`{path}` in the repository)") }
    }
}
