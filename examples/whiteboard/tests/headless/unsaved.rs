//! What a whiteboard without a window says and does while its host lacks work.

use crate::support::{Lab, Line, SLOW, SavingHost, Status, StrokeFile, strokes, write_scan};

#[test]
fn ending_while_the_host_is_down_fails_with_the_cause_and_the_next_start_uploads() {
    let lab = Lab::new();
    let host = SavingHost::start(&lab.path("saves"));
    let ada = lab.whiteboard("ada", &["--signal", &host.url]);
    ada.wait("a saved board", Status::is_saved);
    let link = ada.invitation();
    host.set_line(Line::Down);
    ada.wait("the loss of the host", |status| status.saving.as_deref() == Some("unchecked"));
    assert_eq!(ada.leave().0, Some(0), "nothing is unsaved");

    let file = StrokeFile::write(lab.path("strokes.json"), &strokes(0, 3));
    let ada = lab.whiteboard("ada", &["--draw", file.as_ref()]);
    let status = ada.wait("a failure", |status| status.strokes == 3 && status.saving.as_deref() == Some("failed"));
    assert_eq!(status.saving_problem.as_deref(), Some("the server can't be reached"));
    assert_eq!(status.unsaved, Some(true));
    ada.wait_for_error("Not saved online: the server can't be reached");
    let (code, errors) = ada.leave();
    assert_eq!(code, Some(1), "{errors}");
    assert!(errors.contains("some work isn't saved online: the server can't be reached"), "{errors}");

    host.set_line(Line::Fast);
    let ada = lab.whiteboard("ada", &[]);
    ada.wait("the upload", Status::is_saved);
    assert_eq!(ada.leave().0, Some(0));
    lab.whiteboard("bob", &[&link]).wait("the strokes", |status| status.strokes == 3);
}

#[test]
fn a_signal_right_after_drawing_saves_and_succeeds() {
    let lab = Lab::new();
    let host = SavingHost::start(&lab.path("saves"));
    let ada = lab.whiteboard("ada", &["--signal", &host.url]);
    ada.wait("a saved board", Status::is_saved);
    let link = ada.invitation();
    ada.leave();

    let file = StrokeFile::write(lab.path("strokes.json"), &strokes(0, 3));
    let bob = lab.whiteboard("bob", &[&link, "--draw", file.as_ref()]);
    bob.wait("his strokes", |status| status.strokes == 3);
    let (code, errors) = bob.leave();
    assert_eq!(code, Some(0), "{errors}");
    lab.whiteboard("cleo", &[&link]).wait("the strokes", |status| status.strokes == 3);
}

#[test]
#[ignore = "waits for slow uploads"]
fn a_signal_cuts_a_slow_upload_short_and_an_export_finishes_it() {
    let lab = Lab::new();
    let host = SavingHost::start(&lab.path("saves"));
    host.set_line(SLOW);
    let scan = write_scan(lab.path("scan.pdf"), 6);
    let ada = lab.whiteboard("ada", &["--signal", &host.url, "--open", &scan]);
    let link = ada.invitation();
    ada.wait("progress", |status| status.upload_percent > Some(0));
    let (code, errors) = ada.leave();
    assert_eq!(code, Some(1), "{errors}");
    assert!(errors.contains("the upload stopped at"), "{errors}");

    // The rest takes longer than a closing room waits.
    let export = lab.path("board.excalidraw");
    let (code, errors) = lab.whiteboard("ada", &["--export", export.to_str().unwrap()]).end();
    assert_eq!(code, Some(0), "{errors}");
    lab.whiteboard("cleo", &[&link]).wait("the scan", |status| status.blobs.held == 1);
}
