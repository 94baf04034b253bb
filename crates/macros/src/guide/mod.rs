//! Turns a page of the manual into documentation for rustdoc, where links to other files would lead nowhere.

mod links;

use links::with_rustdoc_links;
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
