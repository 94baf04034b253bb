//! Turns a page of the manual into documentation for rustdoc, where links to other files would lead nowhere.

use proc_macro2::TokenStream;
use quote::quote;
use std::{fs, path::Path};
use syn::{Error, Ident, LitStr, Result, Token, parse::ParseStream, punctuated::Punctuated};

/// Takes a folder, relative to the calling file, and the names of modules. The page of `lasting_worlds` is `lasting-worlds.md`.
pub fn modules(input: ParseStream) -> Result<TokenStream> {
    let folder: LitStr = input.parse()?;
    input.parse::<Token![;]>()?;
    let modules = Punctuated::<Ident, Token![,]>::parse_terminated(input)?;
    let names: Vec<String> = modules.iter().map(Ident::to_string).collect();
    let caller = proc_macro::Span::call_site().local_file().unwrap_or_default();
    let mut output = TokenStream::new();
    for module in &modules {
        let file = format!("{}/{}.md", folder.value(), module.to_string().replace('_', "-"));
        let path = caller.parent().unwrap_or(Path::new("")).join(&file);
        let page = fs::read_to_string(&path)
            .map_err(|error| Error::new(module.span(), format!("can't read {}: {error}", path.display())))?;
        let text = with_rustdoc_links(&page, &names);
        output.extend(quote! {
            #[doc = #text]
            pub mod #module {
                // This tells cargo that the documentation depends on the file.
                const _: &str = include_str!(#file);
            }
        });
    }
    Ok(output)
}

/// Rewrites each `[text](target)` outside code blocks.
fn with_rustdoc_links(page: &str, modules: &[String]) -> String {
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
