//! The game of `docs/tutorial.md` after each step. `STEP=3 cargo run --example tutorial` runs one, and the default is the last.

mod step1;
mod step2;
mod step3;
mod step4;
mod step5;
mod step6;

use bevy::app::AppExit;

fn main() -> AppExit {
    match std::env::var("STEP").as_deref().unwrap_or("6") {
        "1" => step1::main(),
        "2" => step2::main(),
        "3" => step3::main(),
        "4" => step4::main(),
        "5" => step5::main(),
        "6" => step6::main(),
        other => {
            eprintln!("there is no step {other}; choose 1 to 6");
            AppExit::error()
        }
    }
}
