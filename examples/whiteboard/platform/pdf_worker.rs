//! Runs the converter for PDF documents in a process or a worker of its own, so that no document can hang or crash the board.

use std::time::Duration;

const TIME_MAX: Duration = Duration::from_secs(120);
const STOPPED: &str = "the PDF document is damaged, or takes too much time or memory to draw";
/// Makes the native program act as the converter.
#[cfg(not(target_arch = "wasm32"))]
pub const FLAG: &str = "--convert-pdf";

/// Returns the converter's answer.
#[cfg(not(target_arch = "wasm32"))]
pub async fn ask(file: Vec<u8>) -> Result<String, String> {
    use std::{
        io::{Write, read_to_string},
        process::{Command, Stdio},
    };
    let start = |program| {
        Command::new(program).arg(FLAG).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null()).spawn()
    };
    let mut child = std::env::current_exe()
        .and_then(start)
        .map_err(|error| format!("the reader for PDF documents can't start: {error}"))?;
    let sent = child.stdin.take().is_some_and(|mut input| input.write_all(&file).is_ok());
    let answer = child.stdout.take().and_then(|output| read_to_string(output).ok());
    let has_ended_well = child.wait().is_ok_and(|status| status.success());
    answer.filter(|_| sent && has_ended_well).ok_or_else(|| STOPPED.to_owned())
}

/// Acts as the converter. It keeps its own limits, which therefore hold even if the whiteboard is killed.
#[cfg(not(target_arch = "wasm32"))]
pub fn serve() -> std::process::ExitCode {
    #[cfg(target_os = "linux")]
    {
        const MEMORY_BYTES_MAX: u64 = 1 << 30;
        // This fails only if the limit is lower already.
        let _ = rlimit::Resource::DATA.set(MEMORY_BYTES_MAX, MEMORY_BYTES_MAX);
    }
    std::thread::spawn(|| {
        std::thread::sleep(TIME_MAX);
        std::process::exit(1);
    });
    u8::from(bevy_quorum_pdf_pages::serve().is_err()).into()
}

/// Returns the converter's answer.
#[cfg(target_arch = "wasm32")]
pub async fn ask(file: Vec<u8>) -> Result<String, String> {
    use wasm_bindgen::prelude::*;
    #[wasm_bindgen(module = "/platform/browser/pdf_worker.js")]
    extern "C" {
        #[wasm_bindgen(catch)]
        async fn convert(file: Vec<u8>, time_max_ms: u32) -> Result<JsValue, JsValue>;
    }
    let answer = convert(file, TIME_MAX.as_millis() as u32).await;
    let answer =
        answer.map_err(|_| "the reader for PDF documents didn't load; check your connection, then try again")?;
    answer.as_string().ok_or_else(|| STOPPED.to_owned())
}
