//! Errors that end `cargo xtask`. Each message says what to do.

use std::{error::Error, io, path::PathBuf, process::ExitStatus};

/// Why the pages could not be built.
#[derive(Debug, thiserror::Error)]
#[allow(missing_docs, reason = "the messages explain the fields")]
pub enum Failure {
    /// A program could not be started.
    #[error("can't start {program}: {error}")]
    Start { program: PathBuf, error: io::Error },
    /// A program failed. It has already printed why.
    #[error("{program} failed ({status}); its output is above")]
    Ended { program: &'static str, status: ExitStatus },
    /// The output of `cargo metadata` is not the expected JSON.
    #[error("can't read the output of `cargo metadata`: {0}")]
    Metadata(#[from] serde_json::Error),
    /// The manifest doesn't describe the pages.
    #[error(
        "Cargo.toml lacks {what}; `[package.metadata.web]` should contain \
         `examples = [{{ name = \"...\", title = \"...\", about = \"...\" }}]`"
    )]
    Manifest { what: &'static str },
    /// The requested example isn't a page.
    #[error("there is no browser example named {name}; choose from: {}", known.join(", "))]
    UnknownExample { name: String, known: Vec<String> },
    /// No installed compiler can build for browsers.
    #[error(
        "no installed compiler builds for browsers (target {target}). To fix this, do one of the following:\n\
         \x20 with rustup:          rustup target add {target}\n\
         \x20 on Debian 13:         apt install -t trixie-backports rustc cargo libstd-rust-dev-wasm32 lld\n\
         \x20 elsewhere:            your distribution's package of Rust's standard library for {target}",
        target = crate::web::TARGET
    )]
    NoCompiler,
    /// It isn't clear which program is the game.
    #[error("choose the game with --package, --bin or --example; the programs are: [{}]", known.join(", "))]
    WhichProgram { known: Vec<String> },
    /// The game needs another generator than the one in this program.
    #[error(
        "the game uses wasm-bindgen {0}, which needs a program of the same version. Install it with:\n\
         \x20 cargo install wasm-bindgen-cli --locked --version {0}"
    )]
    NoGenerator(String),
    /// The game lacks something that its page needs.
    #[error("a page needs Bevy's feature `{0}`. Add it to `bevy` in Cargo.toml")]
    Feature(&'static str),
    /// The game has a feature that its page can't have.
    #[error(
        "Bevy's feature `{0}` doesn't compile for pages. In Cargo.toml, remove it from `bevy`, and add:\n\
         \x20 [features]\n\
         \x20 default = [\"bevy/{0}\"]"
    )]
    NativeFeature(&'static str),
    /// The page would replace files that belong to somebody else.
    #[error("the page would replace {}; choose an empty folder with --out", .0.display())]
    Occupied(PathBuf),
    /// wasm-bindgen rejected the module.
    #[error("wasm-bindgen can't process {}: {reason:#}", module.display())]
    Bindings { module: PathBuf, reason: Box<dyn Error + Send + Sync> },
    /// A page for publishing would take too long to load.
    #[error("{name} is a download of {size}, which is more than {limit}; the page works, but loads slowly")]
    LargeDownload { name: String, size: String, limit: String },
    /// Some static sites would refuse a module.
    #[error("{name} has {size}; the page works, but Cloudflare Pages accepts only files up to {limit}")]
    LargeModule { name: String, size: String, limit: String },
    /// A file or folder can't be read or written.
    #[error("can't access {}: {error}", path.display())]
    File { path: PathBuf, error: io::Error },
}

/// Adds the path to an I/O error, as in `fs::read(path).or_fail(path)`.
pub trait OrFail<T> {
    /// Names the file or folder that the error is about.
    fn or_fail(self, path: &std::path::Path) -> Result<T, Failure>;
}

impl<T> OrFail<T> for io::Result<T> {
    fn or_fail(self, path: &std::path::Path) -> Result<T, Failure> {
        self.map_err(|error| Failure::File { path: path.to_path_buf(), error })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_compiler_says_what_to_install() {
        let message = Failure::NoCompiler.to_string();
        assert!(message.contains("rustup target add wasm32-unknown-unknown"), "{message}");
        assert!(message.contains("libstd-rust-dev-wasm32"), "{message}");
    }

    #[test]
    fn an_unknown_example_lists_the_known_ones() {
        let known = vec!["whiteboard".into(), "chess".into()];
        let message = Failure::UnknownExample { name: "chest".into(), known }.to_string();
        assert_eq!(message, "there is no browser example named chest; choose from: whiteboard, chess");
    }
}
