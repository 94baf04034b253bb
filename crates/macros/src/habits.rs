//! Warnings about fields that don't do what their authors expect. A macro can't warn, so it ignores results that must be used.

use proc_macro2::{TokenStream, TokenTree};
use quote::{ToTokens, quote, quote_spanned};
use syn::{Data, DeriveInput, Field, spanned::Spanned};

/// The fields of `Decided`.
const TAKEN: [&str; 5] = ["index", "author", "serial", "time", "value"];

/// Returns code that makes the compiler warn at each such field.
pub fn warnings(input: &DeriveInput, allows_hidden_fields: bool) -> TokenStream {
    let fields: Vec<&Field> = match &input.data {
        Data::Struct(data) => data.fields.iter().collect(),
        Data::Enum(data) => data.variants.iter().flat_map(|variant| &variant.fields).collect(),
        Data::Union(_) => Vec::new(),
    };
    let entities = fields.iter().filter(|field| has_entity(field));
    let mut uses = Vec::new();
    for field in entities {
        // The type's parameters can't be named outside of it.
        let field_type = if input.generics.params.is_empty() { field.ty.to_token_stream() } else { quote!(()) };
        uses.push(quote_spanned!(field.ty.span()=> support::entity_field::<#field_type>()));
    }
    if matches!(input.data, Data::Struct(_)) && input.generics.params.is_empty() && !allows_hidden_fields {
        let (owner, names) = (&input.ident, fields.iter().filter_map(|field| field.ident.as_ref()));
        uses.extend(names.filter(|name| TAKEN.iter().any(|taken| name == taken)).map(
            |name| quote_spanned!(name.span()=> (&&support::Field::<#owner>(::core::marker::PhantomData)).hidden_field()),
        ));
    }
    if uses.is_empty() {
        return TokenStream::new();
    }
    let allowed = input.attrs.iter().filter(|attribute| attribute.path().is_ident("allow"));
    quote! {
        #(#allowed)*
        #[allow(unused_imports, clippy::all, clippy::pedantic)]
        const _: fn() = || {
            use ::bevy_quorum::state::derive_support::{self as support, OfCommand as _, OfState as _};
            #(#uses;)*
        };
    }
}

/// Returns whether a field's type mentions `Entity`. With an attribute of serde, it may be skipped or converted, and with
/// `entities` it is mapped.
fn has_entity(field: &Field) -> bool {
    fn mentions(tokens: TokenStream) -> bool {
        tokens.into_iter().any(|token| match token {
            TokenTree::Ident(name) => name == "Entity",
            TokenTree::Group(group) => mentions(group.stream()),
            TokenTree::Punct(_) | TokenTree::Literal(_) => false,
        })
    }
    !field.attrs.iter().any(|attribute| ["serde", "entities"].iter().any(|name| attribute.path().is_ident(name)))
        && mentions(field.ty.to_token_stream())
}
