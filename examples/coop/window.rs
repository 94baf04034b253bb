//! Shapes, keys and the status line.

use bevy::{camera::ScalingMode, color::palettes::tailwind::*, prelude::*};
use bevy_egui::{
    EguiContexts, EguiPlugin, EguiPrimaryContextPass,
    egui::{self, epaint::text::*},
};
use bevy_quorum::{prelude::*, realtime::*};
use bevy_quorum_coop::{Autopilot, HALF_SIZE, Intent, Kind, PLAYERS_MAX, Wall};

const FONT: &[u8] = include_bytes!("../whiteboard/drawing/fonts/Inter-Regular.ttf");
const HEROES: [(&str, Srgba); PLAYERS_MAX] =
    [("blue", SKY_400), ("green", LIME_400), ("violet", VIOLET_400), ("pink", PINK_300)];

pub fn plugin(app: &mut App) {
    let scaling_mode = ScalingMode::AutoMin { min_width: 2.0 * HALF_SIZE.x + 1.0, min_height: 2.0 * HALF_SIZE.y + 3.0 };
    let camera =
        (Camera2d, Projection::from(OrthographicProjection { scaling_mode, ..OrthographicProjection::default_2d() }));
    app.add_plugins(EguiPlugin::default())
        .insert_resource(ClearColor(SLATE_900.into()))
        .add_systems(Startup, move |mut commands: Commands| _ = commands.spawn(camera.clone()))
        .add_systems(Update, (add_shapes, read_keys))
        .add_systems(EguiPrimaryContextPass, show_status);
}

fn add_shapes(
    things: Query<(Entity, &Kind, Option<&Player>), Added<SharedIn>>,
    walls: Query<(Entity, &Wall), Added<Wall>>,
    (mut meshes, mut materials): (ResMut<Assets<Mesh>>, ResMut<Assets<ColorMaterial>>),
    mut commands: Commands,
) {
    let mut add = |entity: Entity, mesh: Mesh, colour: Srgba, at: Vec3| {
        let shape = (Mesh2d(meshes.add(mesh)), MeshMaterial2d(materials.add(Color::from(colour))));
        commands.entity(entity).insert(Visibility::default()).with_child((shape, Transform::from_translation(at)));
    };
    walls.iter().for_each(|(entity, wall)| add(entity, Rectangle::from_size(wall.0).into(), SLATE_700, Vec3::ZERO));
    for (entity, kind, player) in &things {
        let (colour, is_round, z) = match kind {
            Kind::Hero => (HEROES[player.map_or(0, |player| player.number)].1, true, 4.0),
            Kind::Monster => (RED_500, true, 3.0),
            Kind::Ball => (YELLOW_200, true, 2.0),
            Kind::Crate => (AMBER_600, false, 1.0),
            Kind::Lift => (SLATE_300, false, 0.0),
            Kind::Door => (EMERALD_600, false, -1.0),
        };
        let shape =
            |size: Vec2| if is_round { Circle::new(size.x / 2.0).into() } else { Rectangle::from_size(size).into() };
        add(entity, shape(kind.size()), colour.mix(&Srgba::BLACK, 0.3), Vec3::Z * z);
        add(entity, shape(kind.size() - 0.16), colour, Vec3::Z * (z + 0.1));
        for x in [-0.15, 0.15].into_iter().filter(|_| matches!(kind, Kind::Hero | Kind::Monster)) {
            add(entity, shape(Vec2::splat(0.16)), SLATE_900, vec3(x, 0.1, z + 0.2));
        }
    }
}

fn read_keys(keys: Res<ButtonInput<KeyCode>>, mut intent: ResMut<Intent>, mut commands: Commands) {
    use KeyCode::*;
    intent.run = f32::from(keys.any_pressed([KeyD, ArrowRight])) - f32::from(keys.any_pressed([KeyA, ArrowLeft]));
    intent.jumps = keys.any_pressed([KeyW, ArrowUp]);
    intent.grabs |= keys.just_pressed(Space);
    if intent.run != 0.0 || intent.jumps || intent.grabs {
        commands.remove_resource::<Autopilot>();
    }
}

fn show_status(
    mut contexts: EguiContexts,
    (state, level): (Single<&RoomState>, Res<SharedLevel>),
    (hero, director): (Option<Single<&Player, With<Mine>>>, Option<Single<&Director, With<Mine>>>),
) -> Result {
    let family = InsertFontFamily { family: FontFamily::Proportional, priority: FontPriority::Highest };
    let context = contexts.ctx_mut()?;
    context.add_font(FontInsert::new("Inter", FontData::from_static(FONT), vec![family]));
    let text = match (*state, hero) {
        (RoomState::Failed(error), _) => format!("The game has ended: {error}"),
        (_, None) => "Loading…".to_owned(),
        (_, Some(hero)) => format!(
            "Level {}: bring the ball to the door. You are {}{}.\nArrow keys run and jump. Space picks up and throws.",
            level.number() + 1,
            HEROES[hero.number].0,
            if director.is_some() { ", and run the monsters" } else { "" },
        ),
    };
    let painter = context.layer_painter(egui::LayerId::background());
    let lines =
        painter.layout(text, FontId::proportional(14.0), egui::Color32::WHITE, context.content_rect().width() - 24.0);
    painter.galley(egui::pos2(12.0, 6.0), lines, egui::Color32::WHITE);
    Ok(())
}
