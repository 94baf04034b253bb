//! Web pages and their headers.

use crate::support::{folder, get, get_with, host, start};

const HASHED: &str = "board_bg-0123456789abcdef.wasm";

fn pages() -> tempfile::TempDir {
    folder(&[
        ("index.html", b"<!doctype html>"),
        (HASHED, b"plain"),
        ("board_bg-0123456789abcdef.wasm.br", b"brotli"),
        ("board-0123456789abcdef.js", b"export {}"),
        ("whiteboard/index.html", b"<p>board"),
    ])
}

#[tokio::test]
async fn only_files_with_a_hash_are_cached_for_good() {
    let pages = pages();
    let host = host(|args| args.pages = Some(pages.path().into())).await;
    let index = get(host.address(), "/").await;
    assert_eq!((index.status, index.text().as_str()), (200, "<!doctype html>"));
    assert_eq!((index.header("content-type"), index.header("cache-control")), ("text/html", "no-cache"));
    let script = get(host.address(), "/board-0123456789abcdef.js").await;
    assert_eq!(script.header("content-type"), "text/javascript");
    assert_eq!(script.header("cache-control"), "public, max-age=31536000, immutable");
    assert_eq!(get(host.address(), "/whiteboard/").await.text(), "<p>board");
    let same = format!("If-Modified-Since: {}\r\n", index.header("last-modified"));
    assert_eq!(get_with(host.address(), "/", &same).await.status, 304);
    host.stop().await;
}

#[tokio::test]
async fn browsers_receive_brotli_if_they_support_it() {
    let pages = pages();
    let host = host(|args| args.pages = Some(pages.path().into())).await;
    let path = format!("/{HASHED}");
    let compressed = get_with(host.address(), &path, "Accept-Encoding: gzip, br\r\n").await;
    assert_eq!((compressed.text().as_str(), compressed.header("content-encoding")), ("brotli", "br"));
    assert_eq!((compressed.header("content-type"), compressed.header("vary")), ("application/wasm", "accept-encoding"));
    let plain = get(host.address(), &path).await;
    assert_eq!((plain.text().as_str(), plain.header("content-encoding")), ("plain", ""));
    assert_eq!(plain.header("content-type"), "application/wasm");
    host.stop().await;
}

#[tokio::test]
async fn every_response_has_security_headers() {
    let pages = pages();
    let host = host(|args| args.pages = Some(pages.path().into())).await;
    for path in ["/", "/nothing", "/config.json", "/health"] {
        let answer = get(host.address(), path).await;
        assert_eq!((answer.header("x-content-type-options"), answer.header("x-frame-options")), ("nosniff", "DENY"));
        let policy = answer.header("content-security-policy");
        for part in ["'wasm-unsafe-eval'", "worker-src 'self' blob:", "ws: wss:", "frame-ancestors 'none'"] {
            assert!(policy.contains(part), "{path}: {policy}");
        }
    }
    host.stop().await;
}

#[tokio::test]
async fn missing_files_are_not_cached_and_outside_files_not_served() {
    let pages = pages();
    let inside = pages.path().join("whiteboard");
    let host = host(|args| args.pages = Some(inside)).await;
    let missing = get(host.address(), "/gone-0123456789abcdef.js").await;
    assert_eq!((missing.status, missing.header("cache-control")), (404, "no-cache"));
    for path in ["/../index.html", "/%2e%2e/index.html", "/..%2findex.html"] {
        let answer = get(host.address(), path).await;
        assert!(answer.status >= 400, "{path}: {answer:?}");
    }
    host.stop().await;
}

#[cfg(unix)]
#[tokio::test]
async fn dotfiles_and_links_out_of_the_pages_are_not_served() {
    use std::os::unix::fs::symlink;

    let outside = folder(&[("secret.txt", b"secret"), ("index.html", b"secret")]);
    let pages = folder(&[
        ("index.html", b"<!doctype html>"),
        (".env", b"secret"),
        (".git/config", b"secret"),
        ("a.txt", b"page"),
        ("b.txt", b"page"),
    ]);
    let link = |target: std::path::PathBuf, name: &str| symlink(target, pages.path().join(name)).unwrap();
    link(outside.path().join("secret.txt"), "out.txt");
    link(outside.path().join("secret.txt"), "a.txt.br");
    link(outside.path().into(), "out");
    link(pages.path().join(".env"), "env.txt");
    link(pages.path().join("b.txt"), "inside.txt");
    // The folder may be a link, so that all pages can be replaced at once.
    let current = outside.path().join("current");
    symlink(pages.path(), &current).unwrap();
    let host = host(|args| args.pages = Some(current)).await;
    let hidden = ["/.env", "/%2eenv", "/.git/config", "/out.txt", "/out/secret.txt", "/out/", "/out", "/env.txt"];
    for path in hidden {
        let answer = get(host.address(), path).await;
        assert_eq!(answer.status, 404, "{path}: {answer:?}");
    }
    let brotli = get_with(host.address(), "/a.txt", "Accept-Encoding: br\r\n").await;
    assert_eq!((brotli.status, brotli.text().as_str()), (200, "page"));
    assert_eq!(get(host.address(), "/inside.txt").await.text(), "page");
    host.stop().await;
}

#[tokio::test]
async fn a_host_without_pages_explains_invitations() {
    let host = host(|_| {}).await;
    let answer = get(host.address(), "/").await;
    assert_eq!(answer.status, 200);
    assert!(answer.text().contains("whole link"));
    host.stop().await;
}

#[tokio::test]
async fn the_error_about_a_folder_without_pages_says_how_to_build_them() {
    let empty = tempfile::tempdir().unwrap();
    for folder in [empty.path().to_owned(), empty.path().join("nothing")] {
        let error = start(|args| args.pages = Some(folder)).await.err().unwrap().to_string();
        assert!(error.contains("cargo xtask web") && error.contains("--pages"), "{error}");
    }
}
