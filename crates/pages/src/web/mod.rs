//! `cargo xtask web`: builds the examples that run in a browser into one folder of static files.
//!
//! ```text
//! index.html                          the front page
//! whiteboard/index.html               a page for each example
//! assets/whiteboard-1f0c…/            its module and the script that loads it
//! assets/whiteboard-files-77d2…/      what it fetches later, which doesn't count towards its size
//! assets/page-93ab…/                  the files that all pages share
//! ```
//! Folders under `assets` are named after the hash of their sources, so a server may let browsers cache them forever.
//! Everything else must be revalidated. Each file has compressed copies next to it: `.br`, and `.gz` for plain HTTP,
//! over which browsers don't accept Brotli.

mod assets;
mod bindings;
mod compact;
mod compiler;
mod features;
mod game;
mod game_page;
mod manifest;
mod names;
mod order;
mod pages;
mod program;
mod serve;
mod shrink;
mod site;
mod sizes;

pub use bindings::own_version as bindings_version;
pub use compiler::cargo;
pub use game::{Choice, Game};
pub use game_page::{Audience, PageBuilder};
pub use program::Program;
pub use site::copy_folder;

use crate::failure::Failure;
use std::{net::SocketAddr, path::PathBuf};

/// The compilation target for browsers.
pub const TARGET: &str = "wasm32-unknown-unknown";

/// The name of the example that becomes a page's worker.
const WORKER: &str = "worker";

/// The folder for the pages in the target directory. Cargo already uses `web` for the profile of that name.
const PAGES: &str = "pages";

/// The options of `cargo xtask web`.
#[derive(clap::Args)]
pub struct Arguments {
    /// The optimisation profile.
    #[arg(long, value_enum, default_value_t = Profile::Web)]
    profile: Profile,
    /// The output folder. Default: `pages` in the target directory.
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
    /// Builds only these examples, separated by commas.
    #[arg(long, value_name = "NAMES", value_delimiter = ',')]
    examples: Vec<String>,
    /// The compiler to use. Default: the first one that works.
    #[arg(long, value_enum)]
    compiler: Option<compiler::Kind>,
    /// Leaves out the pages' workers. Without its worker, the whiteboard can't open PDF documents.
    #[arg(long)]
    no_workers: bool,
    /// A setting or a file of settings for the build, as in `cargo --config`.
    #[arg(long, value_name = "KEY=VALUE|PATH")]
    config: Vec<String>,
    /// Runs clippy on the examples instead of building pages.
    #[arg(long, conflicts_with = "serve")]
    lint: bool,
    /// Fails if a page is too large to publish. Otherwise, that is only a warning.
    #[arg(long, conflicts_with_all = ["serve", "lint"])]
    enforce_limits: bool,
    /// Serves the pages after the build, along with a signaling server, until Ctrl+C.
    #[arg(long, value_name = "ADDRESS", num_args = 0..=1, default_missing_value = "127.0.0.1:8080")]
    serve: Option<SocketAddr>,
}

/// The profiles for building pages.
#[derive(clap::ValueEnum, Clone, Copy, Debug, PartialEq, Eq)]
pub enum Profile {
    /// Small, for publishing. The build takes many minutes.
    Web,
    /// Larger but faster to build, for tests and development. Also called `quick`.
    #[value(alias = "quick")]
    WebTest,
}

impl Profile {
    /// Returns the profile's name in `Cargo.toml`.
    fn name(self) -> &'static str {
        match self {
            Self::Web => "web",
            Self::WebTest => "web-test",
        }
    }
}

/// Builds the pages, prints their sizes, and serves them if requested.
pub fn run(arguments: &Arguments) -> Result<(), Failure> {
    let manifest = manifest::Manifest::read()?;
    let mut examples = manifest.select(&arguments.examples)?;
    if arguments.no_workers {
        examples.iter_mut().for_each(|example| example.worker = None);
    }
    let compiler = compiler::Compiler::find(arguments.compiler, &manifest, &arguments.config)?;
    if arguments.lint {
        return compiler.lint(arguments.profile, &examples);
    }
    println!("building for browsers with {compiler}; the first build takes many minutes");
    let modules = compiler.build(arguments.profile, &examples)?;

    let out = arguments.out.clone().unwrap_or_else(|| manifest.target_directory.join(PAGES));
    let assets = assets::Assets::new(out.join("assets"), arguments.profile);
    let shell = assets.shell(&[])?;
    let mut built = Vec::new();
    for (example, module) in examples.iter().zip(&modules) {
        let folder = assets.example(&example.name, module, bindings::generate)?;
        let source = example.files.as_ref().map(|files| manifest.workspace_root.join(files));
        let worker =
            example.worker.as_ref().map(|package| compiler.build_worker(arguments.profile, package)).transpose()?;
        let files = source.map(|source| assets.fetched(&example.name, &source, worker.as_deref())).transpose()?;
        pages::write_example(&out, example, &manifest.version, &shell, &folder, files.as_ref(), arguments.profile)?;
        built.push(folder);
    }
    // Earlier runs may have built other examples into the same folder.
    let linked = |example: &manifest::Example| !example.hidden && out.join(&example.name).exists();
    let pages: Vec<_> = manifest.examples.into_iter().filter(linked).collect();
    if !pages.is_empty() {
        pages::write_front(&out, &pages, &shell, arguments.profile)?;
    }

    let sizes = sizes::Table::of(&shell, &built)?;
    print!("{sizes}");
    println!("pages: {}", out.display());
    match sizes.check() {
        Err(failure) if arguments.enforce_limits => return Err(failure),
        Err(failure) if arguments.profile == Profile::Web => eprintln!("warning: {failure}"),
        _ => {}
    }
    arguments.serve.map_or(Ok(()), |address| serve::serve(&out, address))
}
