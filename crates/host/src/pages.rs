//! Web pages: the files of one folder, some of them precompressed, with headers for caching and security.

use crate::{Failure, page_files::PageFiles};
use axum::{
    body::Body,
    extract::Request,
    http::{HeaderName, HeaderValue, header},
    response::{Html, IntoResponse, Response},
};
use bevy_quorum::signaling::PAGE;
use std::path::PathBuf;
use tower::ServiceExt;
use tower_http::services::{ServeDir, fs::DefaultServeDirFallback};

/// The shortest hash in a file name, in hexadecimal digits.
const HASH_DIGITS_MIN: usize = 8;
/// For files with a hash in their name: they never change.
const IMMUTABLE: HeaderValue = HeaderValue::from_static("public, max-age=31536000, immutable");
/// For all other files: browsers ask each time, and usually receive "not modified".
const REVALIDATE: HeaderValue = HeaderValue::from_static("no-cache");

/// Pages may run their own scripts, WebAssembly and workers made from blobs, and connect to any signaling server or
/// feed. Other sites can't frame them.
const POLICY: &str = "default-src 'self'; script-src 'self' 'wasm-unsafe-eval'; worker-src 'self' blob:; \
                      connect-src 'self' blob: data: ws: wss: https:; img-src 'self' blob: data:; font-src 'self' data:; \
                      style-src 'self' 'unsafe-inline'; object-src 'none'; base-uri 'none'; form-action 'none'; \
                      frame-ancestors 'none'";

/// Headers of every response.
const SECURITY: [(HeaderName, &str); 4] = [
    (header::CONTENT_SECURITY_POLICY, POLICY),
    (header::X_CONTENT_TYPE_OPTIONS, "nosniff"),
    (header::X_FRAME_OPTIONS, "DENY"),
    (header::REFERRER_POLICY, "no-referrer"),
];

/// The files of a folder, or a single page about invitations.
#[derive(Clone, Debug)]
pub struct Pages(Option<ServeDir<DefaultServeDirFallback, PageFiles>>);

impl Pages {
    /// Opens a folder with pages.
    ///
    /// # Errors
    /// Returns an error if the folder doesn't exist or has no `index.html`.
    pub fn open(folder: Option<&PathBuf>) -> Result<Self, Failure> {
        let Some(folder) = folder else { return Ok(Self(None)) };
        let refused = |reason| Failure::Pages { folder: folder.clone(), reason };
        if !folder.is_dir() {
            return Err(refused("doesn't exist"));
        }
        if !folder.join("index.html").is_file() {
            return Err(refused("has no index.html"));
        }
        let files = ServeDir::with_backend(folder, PageFiles::new(folder.clone()));
        Ok(Self(Some(files.precompressed_br().precompressed_gzip())))
    }

    /// Answers a request for a file.
    pub async fn answer(&self, request: Request) -> Response {
        let immutable = is_hashed(request.uri().path());
        let mut response = match &self.0 {
            Some(files) => match files.clone().oneshot(request).await {
                Ok(response) => response.map(Body::new),
                Err(never) => match never {},
            },
            None => Html(PAGE).into_response(),
        };
        let cached = if immutable && !response.status().is_client_error() { IMMUTABLE } else { REVALIDATE };
        response.headers_mut().insert(header::CACHE_CONTROL, cached);
        // Caches must not give a compressed file to a browser that can't read it.
        response.headers_mut().insert(header::VARY, HeaderValue::from_static("accept-encoding"));
        response
    }
}

/// Adds the security headers.
pub async fn secure(mut response: Response) -> Response {
    for (name, value) in SECURITY {
        response.headers_mut().insert(name, HeaderValue::from_static(value));
    }
    response
}

/// Returns whether a file or one of its folders has a content hash in its name, like `name-0123456789abcdef.js`.
fn is_hashed(path: &str) -> bool {
    path.split('/')
        .filter_map(|part| part.split('.').next()?.rsplit_once('-'))
        .filter(|(_, hash)| hash.len() >= HASH_DIGITS_MIN && hash.bytes().all(|byte| byte.is_ascii_hexdigit()))
        // A date, with or without a time, isn't a hash.
        .any(|(_, hash)| hash.len() > "20261231235959".len() || !hash.bytes().all(|byte| byte.is_ascii_digit()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_with_a_hash_are_recognized() {
        for path in ["/board-0123456789abcdef.js", "/a/board_bg-deadbeef.wasm", "/assets/x-0123456a/y.d.ts"] {
            assert!(is_hashed(path), "{path}");
        }
        for path in ["/", "/index.html", "/board-face.js", "/board-notahash1.js", "/01234567.js", "/notes-20261231.pdf"]
        {
            assert!(!is_hashed(path), "{path}");
        }
    }
}
