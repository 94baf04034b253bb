//! A tutor's term in real windows: a book, its list of pages, and people who join without a terminal.

use crate::{
    first_hour::{offers, open},
    support::{
        DraggedFile, Lab, Person, VirtualScreen, eventually,
        pdf_files::{book, unpacked, unpacked_blobs},
        poppler, term, wait_for_agreement,
    },
};
use bevy_quorum::prelude::{Invitation, Permission};
use image::{GrayImage, Luma};
use std::{fs, process::Command};

/// Fills the screen's clipboard. The program that serves it ends with the screen.
pub fn copy(screen: &VirtualScreen, lab: &Lab, kind: &str, contents: &str) {
    fs::write(lab.path("clipboard"), contents).unwrap();
    let mut xclip = Command::new("xclip");
    xclip.args(["-display", screen.display(), "-selection", "clipboard", "-target", kind]).arg(lab.path("clipboard"));
    assert!(xclip.stderr(std::process::Stdio::null()).status().unwrap().success());
}

pub fn people_choose_search_and_rearrange_pages_and_find_their_place_again() {
    let screen = VirtualScreen::start();
    let lab = Lab::new();
    let ada = Person::sit_down(&screen, &lab, None);
    DraggedFile::hold(&screen, &term("worksheet.pdf")).release();
    ada.does(&["choose Page 1", "choose Page 3", "choose Add"]);
    ada.sees(&[("frame", 2), ("picture", 2)]);
    ada.press("ctrl+f");
    ada.answer("Search the board", "tutor,");
    offers(&ada, "Tutor, page 3", true);

    ada.does(&["choose Close", "choose Menu", "choose Pages and slides", "choose Page 3 · worksheet"]);
    ada.does(&[
        "key t",
        "click 520 560",
        "write Seven",
        "choose Page 3 · worksheet",
        "choose Move earlier",
        "choose Turn the page",
    ]);
    ada.does(&["choose Insert an empty page", "choose Extra page · worksheet", "key p", "drag 500 400 600 400"]);
    ada.sees(&[("frame", 3), ("picture", 2), ("stroke", 1), ("text", 1)]);
    ada.close_window();

    let ada = Person::sit_down(&screen, &lab, None);
    ada.sees_ink("the stroke where it was", 549..551, 400);
    ada.does(&["choose Menu", "choose Save", "choose Save as PDF"]);
    ada.is_told("whiteboard.pdf");
    let saved = fs::read(lab.path("whiteboard.pdf")).unwrap();
    let [turned, empty, last] = &poppler::texts(&saved)[..] else { panic!("three pages") };
    assert!(turned.contains("page 3") && turned.contains("Seven") && empty.is_empty() && last.contains("page 1"));
    assert_eq!(poppler::picture(&saved).dimensions(), (842, 596));

    ada.does(&["choose Menu", "choose Pages and slides", "choose worksheet", "choose Delete with the writing"]);
    ada.sees(&[]);
}

pub fn a_deleted_page_reaches_no_newcomer_until_it_is_brought_back() {
    let screen = VirtualScreen::start();
    let lab = Lab::new();
    fs::write(lab.path("book.pdf"), book(3)).unwrap();
    let [data, file] = ["window", "book.pdf"].map(|name| lab.path(name).display().to_string());
    let ada = Person::start(&screen, &lab, &["--data", &data, "--listen", "127.0.0.1:0", "--open", &file]);
    ada.sees(&[("frame", 3), ("picture", 3)]);
    ada.does(&["choose Menu", "choose Pages and slides", "choose Page 2 · book", "key Delete"]);
    ada.sees(&[("frame", 2), ("picture", 2)]);

    let pupil = lab.whiteboard("pupil", &[&ada.window.invitation()]);
    let has_pages = |count: usize| {
        pupil.wait("the pages", |it| {
            it.elements.get("picture") == Some(&count) && it.blobs.held > 0 && it.blobs.wanted == 0
        });
        wait_for_agreement(&[&ada.window, &pupil]);
    };
    let pages_in = |text: &str| [1, 2, 3].map(|page| text.contains(&format!("Text {page}.")));
    has_pages(2);
    assert_eq!(
        eventually(|| Some(pages_in(&unpacked_blobs(&lab.path("pupil")))).filter(|it| it[0])),
        Some([true, false, true])
    );
    assert!(!unpacked(&fs::read(lab.path("pupil/room.redb")).unwrap()).contains("Page 2"));

    ada.press("ctrl+z");
    has_pages(3);
    ada.does(&["choose Menu", "choose Save", "choose Save as PDF"]);
    ada.is_told("whiteboard.pdf");
    assert_eq!(poppler::texts(&fs::read(lab.path("whiteboard.pdf")).unwrap()), ["Text 1.", "Text 2.", "Text 3."]);
}

pub fn thin_lines_stay_visible_on_pages_and_in_small_pictures() {
    let screen = VirtualScreen::start();
    let lab = Lab::new();
    let ada = open(&screen, &lab, "../term/sums.pdf");
    ada.sees(&[("frame", 1), ("picture", 1)]);
    ada.press("alt+shift+p");
    offers(&ada, "Rectangle", false);
    ada.sees_on_screen("both bars of the first equals sign", |screen| {
        let column: Vec<_> = (50..75).map(|y| screen.get_pixel(440, y)[0] < 210).collect();
        column.windows(2).filter(|pair| pair == &[false, true]).count() == 2
    });
    ada.press("Escape");

    let stripes = GrayImage::from_fn(400, 4_000, |_, y| Luma([if y % 4 == 0 { 0 } else { 255 }]));
    stripes.save(lab.path("stripes.png")).unwrap();
    DraggedFile::hold(&screen, &lab.path("stripes.png")).release();
    ada.sees_on_screen("an even grey", |screen| (250..350).all(|y| screen.get_pixel(625, y)[0].abs_diff(191) < 12));
}

pub fn people_join_with_a_code_and_a_viewer_gets_a_calm_window() {
    let screens = [VirtualScreen::start(), VirtualScreen::start()];
    let labs = [Lab::new(), Lab::new()];
    let ada = Person::start(&screens[0], &labs[0], &["--signal", labs[0].url()]);
    let bob = Person::start(&screens[1], &labs[1], &["--signal", labs[0].url(), "--name", "Bob"]);
    ada.does(&["drag 500 400 600 400", "key ctrl+i", "choose Code to draw"]);
    let code = ada.window.controls("a code", |controls| {
        controls.targets.iter().find_map(|(name, _)| Some(name.strip_prefix("Code to draw: ")?.replace(' ', "")))
    });
    bob.choose_in_menu("Join a board…");
    bob.answer("Link or code", "hello");
    offers(&bob, "Warning", true);
    bob.press("ctrl+a");
    bob.answer("Link or code", &code);
    bob.sees(&[("stroke", 1)]);

    let cleo = labs[0].open("cleo");
    let link = cleo.invitation().parse::<Invitation>().unwrap().with_permission(Permission::Viewer).unwrap();
    copy(&screens[1], &labs[1], "UTF8_STRING", &link.to_string());
    bob.does(&["key ctrl+v", "choose Join"]);
    offers(&bob, "You can watch", true);
    offers(&bob, "You can watch", false);
    bob.press("ctrl+v");
    bob.does(&["choose Cancel", "choose Menu"]);
    offers(&bob, "Pages and slides", true);
    offers(&bob, "Add a PDF or picture", false);
    cleo.wait("Bob", |status| status.peers.len() == 1);
    ada.sees(&[("stroke", 1)]);
}

pub fn a_link_leads_to_its_frame_and_a_copied_file_is_pasted() {
    let screen = VirtualScreen::start();
    let lab = Lab::new();
    lab.replace_program("xdg-open", "true");
    let ada = open(&screen, &lab, "../term/words.excalidraw");
    let badges = || {
        ada.window.controls("two badges", |controls| {
            let badges: Vec<_> =
                controls.targets.iter().filter(|(name, _)| name == "Open the link").map(|(_, at)| *at).collect();
            badges.iter().copied().min_by_key(|(_, y)| *y).filter(|_| badges.len() == 2)
        })
    };
    let (x, y) = badges();
    ada.follow(&format!("click {x} {y}"));
    // The frame's middle goes from (900, 350) to the middle of the free space.
    eventually(|| (badges() == (x - 145, y + 50)).then_some(())).expect("the view has moved");

    GrayImage::new(40, 40).save(lab.path("my photo.png")).unwrap();
    copy(&screen, &lab, "text/uri-list", &format!("file://{}\r\n", lab.path("my%20photo.png").display()));
    ada.press("ctrl+v");
    ada.sees(&[("frame", 1), ("picture", 1), ("text", 6)]);
}
