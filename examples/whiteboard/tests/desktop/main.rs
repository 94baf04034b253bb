//! The examples with other programs of this machine: a display, an input method, a TURN server and Poppler.
//!
//! Tests are ignored if these aren't installed. They fail instead if `BEVY_QUORUM_DISPLAY`, `BEVY_QUORUM_RELAY` or
//! `BEVY_QUORUM_POPPLER` is `required`. To add a test, list its function in `trials` or `poppler_trials`: this harness
//! doesn't see `#[test]`.
#![allow(clippy::unwrap_used)]

#[cfg(unix)]
#[path = "../support/mod.rs"]
mod support;

#[cfg(unix)]
mod apart;
#[cfg(unix)]
mod documents;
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
mod released_documents;
#[cfg(unix)]
mod saved;
#[cfg(unix)]
mod secrets;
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
mod visibility;
#[cfg(unix)]
mod windows;

#[cfg(unix)]
use bevy_quorum_test_support::{
    relay,
    requirement::{Requirement, missing_program},
};
use libtest_mimic::{Arguments, Trial};
use std::process::ExitCode;

/// The tests of windows and relays that always run. `.ci/whiteboard` runs the others, with `--include-ignored`.
#[cfg(unix)]
const MAIN_PATHS: [&str; 10] = [
    "homework::a_pasted_page_brings_only_what_it_shows",
    "term::people_choose_search_and_rearrange_pages_and_find_their_place_again",
    "term::a_deleted_page_reaches_no_newcomer_until_it_is_brought_back",
    "released::a_board_has_its_name_and_a_library_its_shape",
    "released::a_kept_copy_opens",
    "released::stored_steps_are_redone_and_undone_and_bring_an_erased_stroke_back",
    "tours::arrows",
    "tools::people_draw_change_and_delete_shapes_with_mouse_and_keyboard",
    "playtest::the_fight_goes_on_when_the_leader_is_killed_with_its_button",
    "relayed::relay_only_peers_connect_through_a_relay_and_report_it",
];

fn main() -> ExitCode {
    libtest_mimic::run(&Arguments::from_args(), trials()).exit_code()
}

#[cfg(unix)]
macro_rules! tests {
    ($requirement:ident: $($test:path,)*) => {
        vec![$($requirement.test(stringify!($test), $test)),*]
    };
}

#[cfg(unix)]
fn trials() -> Vec<Trial> {
    let no_display = missing_program(&["Xvfb", "xdotool", "xclip"]).or_else(support::VirtualScreen::missing_renderer);
    let no_input_method = missing_program(&["setxkbmap", "uim-xim"]).or_else(support::InputMethod::missing_locale);
    let input_method = Requirement::new("BEVY_QUORUM_DISPLAY", no_display.clone().or(no_input_method));
    let display = Requirement::new("BEVY_QUORUM_DISPLAY", no_display);
    let relay = Requirement::new("BEVY_QUORUM_RELAY", missing_program(&["turnserver"]));
    let no_poppler = support::poppler::missing();
    let poppler = Requirement::new("BEVY_QUORUM_POPPLER", no_poppler.clone());
    let display_and_poppler = if no_poppler.is_some() { &poppler } else { &display };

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
        first_hour::a_link_opens_on_a_click_and_the_dialog_includes_the_drawing,
        first_hour::white_ink_on_a_transparent_background_can_be_seen,
        lesson::boards_are_named_saved_duplicated_and_deleted,
        lesson::a_library_stays_with_its_person,
        released::a_board_has_its_name_and_a_library_its_shape,
        released::a_kept_copy_opens,
        released::stored_steps_are_redone_and_undone_and_bring_an_erased_stroke_back,
        lesson::people_search_and_type_links_and_colours,
        term::thin_lines_stay_visible_on_pages_and_in_small_pictures,
        term::people_join_with_a_code_and_a_viewer_gets_a_calm_window,
        term::a_link_leads_to_its_frame_and_a_copied_file_is_pasted,
        windows::three_windows_show_the_same_strokes,
    });
    trials.extend(tests! { display_and_poppler:
        homework::pages_are_chosen_by_clicks_and_printed_numbers,
        homework::a_password_opens_a_document_and_stays_here,
        homework::a_document_is_turned_and_highlighted,
        lesson::a_teacher_writes_on_a_pdf_presents_it_and_exports_it,
        term::people_choose_search_and_rearrange_pages_and_find_their_place_again,
        term::a_deleted_page_reaches_no_newcomer_until_it_is_brought_back,
    });
    trials.extend(tests! { input_method: tools::people_write_with_dead_keys_an_input_method_and_the_clipboard, });
    trials.extend(tests! { relay: relayed::relay_only_peers_connect_through_a_relay_and_report_it, });
    assert!(MAIN_PATHS.iter().all(|name| trials.iter().any(|trial| trial.name() == *name)));
    let choose = |trial: Trial| if MAIN_PATHS.contains(&trial.name()) { trial } else { trial.with_ignored_flag(true) };
    trials.into_iter().map(choose).chain(poppler_trials(&poppler)).collect()
}

/// Returns the tests that need Poppler but no display. All of them run by default.
#[cfg(unix)]
fn poppler_trials(poppler: &Requirement) -> Vec<Trial> {
    tests! { poppler:
        documents::pages_come_back_with_their_sizes_and_words,
        documents::pages_that_are_left_out_are_in_neither_the_store_nor_the_export,
        documents::links_are_kept,
        documents::writing_lands_where_it_was_on_a_rotated_and_cropped_page,
        documents::writing_over_the_edge_is_exported_with_its_page_and_a_warning,
        documents::an_export_lacks_what_is_blacked_out_on_the_board,
        documents::a_flattened_export_has_only_pictures,
        documents::books_that_were_added_apart_arrive_whole,
        documents::joined_and_stacked_letters_are_exported_as_typed,
        documents::marks_outside_their_stated_area_are_shown_and_exported,
        documents::form_values_keep_their_letters,
        documents::an_export_has_the_outline_of_its_pages,
        secrets::a_secret_reaches_no_host_no_pupil_and_no_export,
        secrets::the_other_half_of_a_sheet_and_a_hidden_layer_stay_behind,
        secrets::a_scan_keeps_its_invisible_text_for_searching_except_where_it_is_blacked_out,
        secrets::a_covered_word_is_in_no_text_no_link_and_no_heading,
        visibility::random_pages_reach_others_as_they_look,
        visibility::random_boards_are_exported_as_they_look,
        released_documents::a_stored_board_has_its_pages_with_their_writing_and_takes_more,
        released_documents::a_newcomer_gets_a_saved_board_from_the_host_alone_and_its_owner_gets_the_newcomers_strokes,
        released_documents::a_script_adds_one_page_and_flattens_it,
    }
}

#[cfg(not(unix))]
fn trials() -> Vec<Trial> {
    Vec::new()
}
