//! A Bevy page that shows a single square, which the wheel moves, as a baseline for the whiteboard's page.

#[cfg(target_arch = "wasm32")]
fn main() {
    use bevy::{input::mouse::AccumulatedMouseScroll, prelude::*, window::RequestRedraw, winit::WinitSettings};
    use js_sys::{Function, Reflect};
    use wasm_bindgen::JsCast;

    fn show(mut commands: Commands) {
        // Like the whiteboard's, without a graphics card.
        commands.spawn((Camera2d, Msaa::Off));
        commands.spawn(Sprite::from_color(Color::BLACK, Vec2::splat(100.0)));
    }

    fn pan(wheel: Res<AccumulatedMouseScroll>, mut square: Single<&mut Transform, With<Sprite>>) {
        square.translation.y -= wheel.delta.y;
    }

    /// Hides the loading screen after the same number of frames as the whiteboard.
    fn uncover(mut frames: Local<u32>, mut redraw: MessageWriter<RequestRedraw>) {
        *frames = frames.saturating_add(1);
        if *frames < 2 {
            redraw.write(RequestRedraw);
        } else if *frames == 2 {
            let page = Reflect::get(&js_sys::global(), &"quorumPage".into());
            let ready = page.and_then(|page| Reflect::get(&page, &"ready".into()));
            if let Some(ready) = ready.ok().and_then(|ready| ready.dyn_into::<Function>().ok()) {
                let _ = ready.call0(&wasm_bindgen::JsValue::UNDEFINED);
            }
        }
    }

    let window = Window { canvas: Some("#board".into()), fit_canvas_to_parent: true, ..default() };
    App::new()
        .add_plugins(DefaultPlugins.set(WindowPlugin { primary_window: Some(window), ..default() }))
        .insert_resource(WinitSettings::desktop_app())
        .add_systems(Startup, show)
        .add_systems(Update, (pan, uncover))
        .run();
}

#[cfg(not(target_arch = "wasm32"))]
fn main() {
    eprintln!("this example runs only in browsers: see benches/browser");
}
