//! The reader as a child process of the same program.

use super::{
    PdfError,
    messages::{self, Answer, Request},
};
use bevy_quorum_pdf_pages::{MEMORY_BYTES_MAX, Reader};
use cap::Cap;
use std::{
    alloc::System,
    io,
    process::{Child, Command, ExitCode, Stdio},
    sync::mpsc::{RecvTimeoutError, channel},
};

/// Makes the native program act as the reader.
pub const FLAG: &str = "--read-pdf";

/// It has a limit only while the program acts as the reader.
#[global_allocator]
static ALLOCATOR: Cap<System> = Cap::new(System, usize::MAX);

#[derive(Debug)]
pub struct Worker(Child);

impl Worker {
    pub fn start() -> Result<Self, PdfError> {
        // This path also works after an update has replaced the program's file.
        let program = if cfg!(target_os = "linux") { Ok("/proc/self/exe".into()) } else { std::env::current_exe() };
        let child = program.and_then(|program| {
            Command::new(program).arg(FLAG).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null()).spawn()
        });
        child
            .map(Self)
            .map_err(|error| PdfError::Unavailable(format!("the reader for PDF documents can't start: {error}")))
    }

    /// Blocks its thread until the reader has answered or ended.
    pub async fn ask(&mut self, request: &Request) -> Result<Answer, PdfError> {
        let (input, output) = self.0.stdin.as_mut().zip(self.0.stdout.as_mut()).expect("both are pipes");
        messages::send(input, request).and_then(|()| messages::receive(output)).ok_or(PdfError::Stopped)
    }
}

impl Drop for Worker {
    fn drop(&mut self) {
        // This fails only if the process is gone already.
        let _ = self.0.kill().and_then(|()| self.0.wait());
    }
}

/// Acts as the reader until its input ends. It keeps its own limits, which therefore hold even if the whiteboard is killed.
pub fn serve() -> ExitCode {
    if ALLOCATOR.set_limit(MEMORY_BYTES_MAX).is_err() {
        return ExitCode::FAILURE;
    }
    let mut reader = Reader::default();
    while let Some(request) = messages::receive::<Request>(io::stdin()) {
        let time_max = request.time_max();
        let (working, watchdog) = channel::<()>();
        std::thread::spawn(move || {
            if watchdog.recv_timeout(time_max) == Err(RecvTimeoutError::Timeout) {
                std::process::exit(1);
            }
        });
        let answer = reader.answer(request);
        drop(working);
        if messages::send(io::stdout(), &answer).is_none() {
            return ExitCode::FAILURE;
        }
    }
    ExitCode::SUCCESS
}
