//! Reports a program that ends with an error but without a panic. In a page, the script does that.

use super::Tester;
use bevy::prelude::*;
#[cfg(feature = "window")]
use bevy::render::error_handler::RenderErrorHandler;

pub fn plugin(app: &mut App) {
    app.add_systems(Last, report_exit);
    #[cfg(feature = "window")]
    app.add_systems(PostStartup, watch_graphics);
}

fn report_exit(mut exits: MessageReader<AppExit>, tester: Res<Tester>) {
    if let Some(AppExit::Error(code)) = exits.read().find(|exit| exit.is_error()) {
        tester.0.report("failure", &format!("the app has ended with error {code}"));
        tester.0.flush();
    }
}

/// After a graphics error, Bevy runs no further frame in which a system could report it.
#[cfg(feature = "window")]
fn watch_graphics(mut handler: If<ResMut<RenderErrorHandler>>, mut commands: Commands) {
    #[derive(Resource)]
    struct GamesHandler(RenderErrorHandler);

    let reporting = RenderErrorHandler(|error, main_world, render_world| {
        let uploads = &main_world.resource::<Tester>().0;
        // The tool prints only a failure's first paragraph at once.
        let cause = error.description.split_whitespace().collect::<Vec<_>>().join(" ");
        uploads.report("failure", &format!("a graphics error ({:?}): {cause}", error.ty));
        let GamesHandler(RenderErrorHandler(handle)) = *main_world.resource();
        handle(error, main_world, render_world)
    });
    commands.insert_resource(GamesHandler(std::mem::replace(&mut **handler, reporting)));
}
