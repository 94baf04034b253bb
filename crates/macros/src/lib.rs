//! The derive macro of bevy_quorum. Use it through `bevy_quorum::prelude`.

mod guide;
mod habits;

use proc_macro::TokenStream;
use quote::quote;
use syn::{DeriveInput, Error, Ident, LitInt, LitStr, Path, Result, parse_macro_input, parse_quote};

/// Implements the trait `Portable`, which gives a type the name and the version by which other players' apps and stored
/// worlds identify it. The type also has to implement `Serialize` and `Deserialize`.
///
/// By default, the name is the type's own name in snake case, so `DropCoin` is called `drop_coin`, and the version is
/// 0. The documentation of the trait has examples for these attributes:
///
/// | attribute | effect |
/// |---|---|
/// | `#[portable(name = "coin")]` | Sets the name, which must have 1 to 32 bytes. When you rename a type, give it its old name, so that existing rooms still recognise it. |
/// | `#[portable(version = 1)]` | Sets the version. Raise it when you change the type's fields. |
/// | `#[portable(version = 1, migrate = function)]` | Also names a `fn(version: u16, bytes: &[u8]) -> Option<Self>` that decodes the values of all earlier versions. |
/// | `#[portable(hidden_fields)]` | Turns off the warning about field names that is described below. |
///
/// The macro makes the compiler warn about two mistakes:
///
/// - A field contains an `Entity`, which differs between apps. Use a `SharedId` instead.
/// - A field is called `index`, `author`, `serial`, `time` or `value`. `Decided` has fields with those names, so in a
///   handler, `command.time` would be the field of `Decided`, and yours would be `command.value.time`.
#[proc_macro_derive(Portable, attributes(portable))]
pub fn derive_portable(input: TokenStream) -> TokenStream {
    let input = parse_macro_input!(input as DeriveInput);
    portable(&input).unwrap_or_else(Error::into_compile_error).into()
}

/// Makes a documented module of each page of bevy_quorum's manual. Only that crate's documentation uses this.
#[doc(hidden)]
#[proc_macro]
pub fn guide_modules(input: TokenStream) -> TokenStream {
    parse_macro_input!(input with guide::modules).into()
}

/// The arguments of the attribute `portable`.
#[derive(Default)]
struct Arguments {
    name: Option<LitStr>,
    version: Option<LitInt>,
    migrate: Option<Path>,
    hidden_fields: bool,
}

fn portable(input: &DeriveInput) -> Result<proc_macro2::TokenStream> {
    let Arguments { name, version, migrate, hidden_fields } = arguments(input)?;
    let name = name.unwrap_or_else(|| LitStr::new(&snake_case(&input.ident), input.ident.span()));
    if !(1..=32).contains(&name.value().len()) {
        let message = "the name must have 1 to 32 bytes; choose another one with #[portable(name = \"…\")]";
        return Err(Error::new(name.span(), message));
    }
    let version = version.map(|version| quote! { const VERSION: u16 = #version; });
    let migrate = migrate.map(|migrate| {
        quote! {
            const OLDEST: u16 = 0;

            fn migrate(version: u16, bytes: &[u8]) -> ::core::option::Option<Self> {
                #migrate(version, bytes)
            }
        }
    });
    let mut generics = input.generics.clone();
    if generics.type_params().next().is_some() {
        generics.make_where_clause().predicates.push(parse_quote!(Self: ::bevy_quorum::state::SharedValue));
    }
    let (ident, (generics, arguments, conditions)) = (&input.ident, generics.split_for_impl());
    let warnings = habits::warnings(input, hidden_fields);
    Ok(quote! {
        impl #generics ::bevy_quorum::state::Portable for #ident #arguments #conditions {
            const NAME: &'static str = #name;
            #version
            #migrate
        }

        #warnings
    })
}

fn arguments(input: &DeriveInput) -> Result<Arguments> {
    let mut arguments = Arguments::default();
    for attribute in input.attrs.iter().filter(|attribute| attribute.path().is_ident("portable")) {
        attribute.parse_nested_meta(|meta| {
            match () {
                () if meta.path.is_ident("name") => arguments.name = Some(meta.value()?.parse()?),
                () if meta.path.is_ident("version") => arguments.version = Some(meta.value()?.parse()?),
                () if meta.path.is_ident("migrate") => arguments.migrate = Some(meta.value()?.parse()?),
                () if meta.path.is_ident("hidden_fields") => arguments.hidden_fields = true,
                () => return Err(meta.error("expected `name`, `version`, `migrate` or `hidden_fields`")),
            }
            Ok(())
        })?;
    }
    Ok(arguments)
}

fn snake_case(ident: &Ident) -> String {
    let mut name = String::new();
    for letter in ident.to_string().chars() {
        if letter.is_uppercase() && !name.is_empty() {
            name.push('_');
        }
        name.extend(letter.to_lowercase());
    }
    name
}
