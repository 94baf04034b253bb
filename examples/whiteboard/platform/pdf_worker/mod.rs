//! Runs the reader for PDF documents in a process or a worker of its own, so that no document can hang or crash the board.

cfg_select! {
    target_arch = "wasm32" => {
        #[path = "../../pdf_pages/messages.rs"]
        pub mod messages;
    }
    _ => {
        pub use bevy_quorum_pdf_pages::messages;
        pub use worker::{FLAG, serve};
    }
}
#[cfg_attr(target_arch = "wasm32", path = "browser.rs")]
#[cfg_attr(not(target_arch = "wasm32"), path = "native.rs")]
#[cfg_attr(test, expect(dead_code, reason = "a test program can't act as the reader"))]
mod worker;

cfg_select! {
    test => {
        mod in_process;
        pub use in_process::Worker;
    }
    _ => {
        pub use worker::Worker;
    }
}

#[derive(Clone, Debug, thiserror::Error)]
pub enum PdfError {
    /// Something other than the document is at fault, so another attempt may work.
    #[error("{0}")]
    Unavailable(String),
    #[error("the PDF document is damaged, or takes too much time or memory to draw")]
    Stopped,
    #[error("the PDF document needs a password; add it in a window, which asks for that")]
    NeedsPassword,
    #[error("{0}")]
    Refused(String),
}

impl From<PdfError> for String {
    fn from(error: PdfError) -> Self {
        error.to_string()
    }
}
