//! The examples with other programs of this machine: a display, an input method and a TURN server.
//!
//! Tests are ignored if these aren't installed. With `BEVY_QUORUM_DISPLAY=required` and `BEVY_QUORUM_RELAY=required`,
//! they fail instead. To add a test, list its function in `trials`: this harness doesn't see `#[test]`.
#![allow(clippy::unwrap_used)]

#[cfg(unix)]
#[path = "../support/mod.rs"]
mod support;

#[cfg(unix)]
mod apart;
#[cfg(unix)]
mod first_hour;
#[cfg(unix)]
mod homework;
#[cfg(unix)]
mod lesson;
#[cfg(unix)]
mod playtest;
#[cfg(unix)]
mod relayed;
#[cfg(unix)]
mod released;
#[cfg(unix)]
mod saved;
#[cfg(unix)]
mod sharing;
#[cfg(unix)]
mod term;
#[cfg(unix)]
mod together;
#[cfg(unix)]
mod tools;
#[cfg(unix)]
mod tours;
#[cfg(unix)]
mod windows;

#[cfg(unix)]
use bevy_quorum_test_support::{relay, requirement};
use libtest_mimic::{Arguments, Trial};
use std::process::ExitCode;

/// The tests that always run. `.ci/whiteboard` runs the others, with `--include-ignored`.
#[cfg(unix)]
const MAIN_PATHS: [&str; 8] = [
    "homework::a_pasted_page_brings_only_what_it_shows",
    "term::people_choose_search_and_rearrange_pages_and_find_their_place_again",
    "released::a_board_has_its_name_and_a_library_its_shape",
    "released::a_kept_copy_opens",
    "tours::arrows",
    "tools::people_draw_change_and_delete_shapes_with_mouse_and_keyboard",
    "playtest::the_fight_goes_on_when_the_leader_is_killed_with_its_button",
    "relayed::relay_only_peers_connect_through_a_relay_and_report_it",
];

fn main() -> ExitCode {
    libtest_mimic::run(&Arguments::from_args(), trials()).exit_code()
}

#[cfg(unix)]
fn trials() -> Vec<Trial> {
    use requirement::{Requirement, missing_program};

    macro_rules! tests {
        ($requirement:ident: $($test:path,)*) => {
            vec![$($requirement.test(stringify!($test), $test)),*]
        };
    }

    let no_display = missing_program(&["Xvfb", "xdotool"]);
    let no_input_method = missing_program(&["setxkbmap", "uim-xim"]).or_else(support::InputMethod::missing_locale);
    let input_method = Requirement::new("BEVY_QUORUM_DISPLAY", no_display.clone().or(no_input_method));
    let display = Requirement::new("BEVY_QUORUM_DISPLAY", no_display);
    let relay = Requirement::new("BEVY_QUORUM_RELAY", missing_program(&["turnserver"]));

    // Tours take longest, so they start first.
    let tour = |file: std::path::PathBuf| {
        let name = format!("tours::{}", file.file_stem().unwrap().display());
        display.test(&name, move || tours::follow(&file))
    };
    let mut trials: Vec<_> = tours::all().into_iter().map(tour).collect();
    trials.extend(together::TESTS.iter().map(|(name, test)| display.test(&format!("together::{name}"), *test)));
    trials.extend(homework::TESTS.iter().map(|(name, test)| display.test(&format!("homework::{name}"), *test)));
    trials.extend(sharing::TESTS.iter().map(|(name, test)| display.test(&format!("sharing::{name}"), *test)));
    trials.extend(saved::TESTS.iter().map(|(name, test)| display.test(&format!("saved::{name}"), *test)));
    trials.extend(tests! { display:
        tools::people_draw_change_and_delete_shapes_with_mouse_and_keyboard,
        tools::a_window_opens_a_file_exports_it_and_closes,
        tools::people_add_files_draw_several_shapes_in_a_row_and_switch_boards,
        tools::a_guest_sees_a_distant_drawing_goes_on_alone_and_finds_the_board_again,
        tools::a_picture_stays_in_sight_while_a_copy_is_dragged_out_of_it,
        tools::a_picture_and_a_half_written_text_outlast_a_window_that_is_closed_while_the_others_are_away,
        tools::a_frame_moves_with_what_is_inside_it,
        tools::a_window_that_hangs_carries_out_everything_in_order_afterwards,
        tools::a_copied_picture_can_be_pasted_and_people_who_only_look_around_change_nothing,
        tools::a_shape_that_somebody_deletes_during_a_drag_stays_deleted_and_can_return,
        playtest::the_fight_goes_on_when_the_leader_is_killed_with_its_button,
        apart::work_that_cannot_be_added_opens_as_a_copy,
        first_hour::each_step_of_the_time_lapse_looks_like_a_fresh_picture_of_it,
        first_hour::a_guest_gives_a_name_and_the_owner_learns_of_his_restore,
        first_hour::a_viewer_is_not_offered_to_draw_again,
        first_hour::a_link_opens_on_a_click_and_the_dialog_leaves_the_drawing_out,
        first_hour::white_ink_on_a_transparent_background_can_be_seen,
        lesson::a_teacher_writes_on_a_pdf_presents_it_and_exports_it,
        lesson::boards_are_named_saved_duplicated_and_deleted,
        lesson::a_library_stays_with_its_person,
        released::a_board_has_its_name_and_a_library_its_shape,
        released::a_kept_copy_opens,
        lesson::people_search_and_type_links_and_colours,
        term::people_choose_search_and_rearrange_pages_and_find_their_place_again, term::thin_lines_stay_visible_on_pages_and_in_small_pictures, term::people_join_with_a_code_and_a_viewer_gets_a_calm_window, term::a_link_leads_to_its_frame_and_a_copied_file_is_pasted,windows::three_windows_show_the_same_strokes,
    });
    trials.extend(tests! { input_method: tools::people_write_with_dead_keys_an_input_method_and_the_clipboard, });
    trials.extend(tests! { relay: relayed::relay_only_peers_connect_through_a_relay_and_report_it, });
    assert!(MAIN_PATHS.iter().all(|name| trials.iter().any(|trial| trial.name() == *name)));
    let choose = |trial: Trial| if MAIN_PATHS.contains(&trial.name()) { trial } else { trial.with_ignored_flag(true) };
    trials.into_iter().map(choose).collect()
}

#[cfg(not(unix))]
fn trials() -> Vec<Trial> {
    Vec::new()
}
