//! Shows a model and plays a sound. The model moves to the right while another player is there, and F8 causes a graphics
//! error.

use bevy::{input::common_conditions::input_just_pressed, prelude::*, render::render_resource::Extent3d};
use bevy_quorum::prelude::*;
use bevy_quorum_devtools::PlaytestPlugin;

fn main() -> AppExit {
    let window = Window { canvas: Some("#bevy".into()), fit_canvas_to_parent: true, ..default() };
    let engine = DefaultPlugins.set(WindowPlugin { primary_window: Some(window), ..default() });
    App::new()
        .add_plugins((PlaytestPlugin, engine, QuorumPlugins))
        .add_systems(Startup, set_up)
        .add_systems(Update, (place_model, report_sound, add_huge_texture.run_if(input_just_pressed(KeyCode::F8))))
        .run()
}

fn set_up(assets: Res<AssetServer>, mut commands: Commands) {
    let exact_colors = bevy::core_pipeline::tonemapping::Tonemapping::None;
    commands.spawn((Camera3d::default(), exact_colors, Msaa::Off, Transform::from_xyz(0.0, 0.0, 8.0)));
    commands.spawn(WorldAssetRoot(assets.load(GltfAssetLabel::Scene(0).from_asset("triangle.gltf"))));
    commands.spawn(AudioPlayer::new(assets.load("beep.ogg")));
    info!("The die shows {}.", rand::random_range(1..=6));
    #[cfg(target_arch = "wasm32")]
    commands.spawn(Room::for_page());
    #[cfg(not(target_arch = "wasm32"))]
    commands.spawn(Room::open_here());
}

fn place_model(room: Single<&Room>, mut model: Single<&mut Transform, With<WorldAssetRoot>>) {
    model.translation.x = if room.status().voters.len() > 1 { 1.5 } else { -1.5 };
}

fn report_sound(sound: Single<(Entity, &AudioSink)>, mut commands: Commands) {
    let (entity, sink) = *sound;
    if sink.empty() {
        info!("The sound has played.");
        commands.entity(entity).despawn();
    }
}

fn add_huge_texture(mut images: ResMut<Assets<Image>>, mut commands: Commands) {
    let mut image = Image::default();
    image.resize(Extent3d { width: 100_000, ..default() });
    commands.spawn(Sprite::from_image(images.add(image)));
}
