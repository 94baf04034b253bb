//! Slimes chase the hero, who pops them with shock waves. A round ends when the last heart is lost.

use crate::screens::{self, Art, Headline, PausableSystems, Screen};
use avian2d::prelude::*;
use bevy::prelude::*;
use bevy_quorum::game::*;
use bevy_quorum_avian::dim2::QuorumPhysicsPlugin;
use bevy_quorum_devtools::{InspectorPlugin, PlaytestPlugin};

const ARENA: f32 = 300.0;
const SHOCK_REACH: f32 = 110.0;

#[derive(SubStates, Reflect, Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[source(Screen = Screen::Playing)]
pub enum Round {
    #[default]
    Fight,
    Over,
}

#[derive(Component, Reflect, Clone)]
pub struct Hero {
    pub hearts: u32,
    pub recovery: Timer,
}

#[derive(Component, Reflect)]
#[require(Synced)]
pub struct Slime {
    pub speed: f32,
}

/// A ring that grows to this size, and fades.
#[derive(Component, Reflect)]
pub struct Ripple {
    size: f32,
    age: f32,
}

#[derive(Resource, Reflect, Default)]
pub struct Score(pub u32);

#[derive(Resource, Reflect)]
struct Breeding(Timer);

/// The player's key. It sends a shock wave, or begins the next round.
#[derive(Message, Reflect)]
pub struct Action;

#[derive(Message, Reflect)]
struct Popped;

#[derive(Event, Reflect)]
struct Hurt;

/// How bright the background is for a moment.
#[derive(Resource, Default)]
pub struct Flash(pub LinearRgba);

pub fn main() -> AppExit {
    let mut app = App::new();
    app.add_plugins((PlaytestPlugin, screens::window, InspectorPlugin, QuorumPlugins, game));
    app.add_plugins(room_while(Screen::Playing));
    app.run()
}

pub fn game(app: &mut App) {
    app.add_plugins((PhysicsPlugins::default().with_length_unit(30.0), screens::states))
        .add_plugins(QuorumPhysicsPlugin::default())
        .add_sub_state::<Round>()
        .sync_state::<Round>()
        .insert_resource(Gravity::ZERO)
        .insert_resource(Breeding(Timer::from_seconds(1.0, TimerMode::Repeating)))
        .init_resource::<Score>()
        .init_resource::<Flash>()
        .add_player_message::<Action>()
        .sync_hero::<Hero>()
        .sync::<Slime>()
        .sync::<Ripple>()
        .sync_resource::<Score>()
        .sync_resource::<Breeding>()
        .sync_message::<Popped>()
        .sync_event::<Hurt>()
        .add_observer(dress_slime)
        .add_observer(dress_ripple)
        .add_observer(flash_red)
        .add_systems(OnEnter(Screen::Playing), spawn_arena)
        .add_systems(OnEnter(Round::Fight), begin_round);
    let fight = (breed, chase, shock, count, bite, judge).chain().run_if(in_state(Round::Fight));
    let rules = (fight, restart.run_if(in_state(Round::Over))).run_if(is_director);
    let view = (spread_ripples, flash, write_headline);
    app.add_systems(Update, ((steer, act, rules).chain().in_set(PausableSystems), view).chain());
}

fn spawn_arena(mut commands: Commands) {
    let floor = Sprite::from_color(Color::srgb(0.12, 0.14, 0.2), Vec2::splat(2.0 * ARENA));
    commands.spawn((floor, Transform::from_xyz(0.0, 0.0, -2.0), DespawnOnExit(Screen::Playing)));
    for inwards in [Vec2::X, Vec2::NEG_X, Vec2::Y, Vec2::NEG_Y] {
        let place = Transform::from_translation((-ARENA * inwards).extend(0.0));
        commands.spawn((RigidBody::Static, Collider::half_space(inwards), place, DespawnOnExit(Screen::Playing)));
    }
}

fn blob(art: &Art, color: Color, size: f32) -> Sprite {
    Sprite { image: art.blob.clone(), color, custom_size: Some(Vec2::splat(size)), ..default() }
}

fn begin_round(art: Res<Art>, mut score: ResMut<Score>, mut commands: Commands) {
    score.0 = 0;
    commands.spawn((
        Hero { hearts: 3, recovery: Timer::from_seconds(1.0, TimerMode::Once) },
        blob(&art, Color::srgb(0.3, 0.7, 1.0), 36.0),
        (RigidBody::Dynamic, Collider::circle(18.0), LockedAxes::ROTATION_LOCKED),
        children![(
            Sprite::from_color(Color::srgb(1.0, 0.8, 0.2), vec2(20.0, 6.0)),
            Transform::from_xyz(0.0, 20.0, 1.0)
        )],
        DespawnOnExit(Round::Fight),
    ));
}

fn dress_slime(added: On<Add<Slime>>, art: Res<Art>, mut commands: Commands) {
    let body = (RigidBody::Dynamic, Collider::circle(13.0), LockedAxes::ROTATION_LOCKED);
    commands.entity(added.entity).insert((blob(&art, Color::srgb(0.4, 0.9, 0.4), 26.0), body));
}

fn dress_ripple(added: On<Add<Ripple>>, art: Res<Art>, mut commands: Commands) {
    commands.entity(added.entity).insert(Sprite {
        image: art.ring.clone(),
        custom_size: Some(Vec2::ZERO),
        ..default()
    });
}

fn steer(
    mut velocity: Single<&mut LinearVelocity, (With<Hero>, With<Mine>)>,
    keys: Res<ButtonInput<KeyCode>>,
    time: Res<Time>,
) {
    let axis = |less, more| f32::from(keys.pressed(more)) - f32::from(keys.pressed(less));
    let arrows = vec2(axis(KeyCode::ArrowLeft, KeyCode::ArrowRight), axis(KeyCode::ArrowDown, KeyCode::ArrowUp));
    velocity.0.smooth_nudge(&(arrows.normalize_or_zero() * 220.0), 8.0, time.delta_secs());
}

fn act(keys: Res<ButtonInput<KeyCode>>, mut actions: MessageWriter<Action>) {
    if keys.just_pressed(KeyCode::Space) {
        actions.write(Action);
    }
}

fn breed(mut breeding: ResMut<Breeding>, slimes: Query<&Slime>, time: Res<Time>, mut commands: Commands) {
    if breeding.0.tick(time.delta()).just_finished() && slimes.count() < 30 {
        let at = Vec2::from_angle(fastrand::f32() * std::f32::consts::TAU) * (ARENA - 20.0);
        let slime = Slime { speed: 60.0 + 60.0 * fastrand::f32() };
        commands.spawn((slime, Transform::from_translation(at.extend(0.0)), DespawnOnExit(Round::Fight)));
    }
}

fn chase(slimes: Query<(&Slime, &Transform, &mut LinearVelocity)>, heroes: Query<&Transform, With<Hero>>) {
    for (slime, place, mut velocity) in slimes {
        let ways = heroes.iter().map(|hero| (hero.translation - place.translation).xy());
        let way = ways.min_by_key(|way| way.length() as u32).unwrap_or_default();
        velocity.0 = way.normalize_or_zero() * slime.speed;
    }
}

fn ripple(place: &Transform, size: f32) -> impl Bundle {
    (Ripple { size, age: 0.0 }, Transform::from_translation(place.translation.with_z(2.0)), SyncedOnce)
}

fn shock(
    mut actions: MessageReader<FromPlayer<Action>>,
    heroes: Query<&Transform, With<Hero>>,
    slimes: Query<(Entity, &Transform), With<Slime>>,
    mut popped: MessageWriter<Popped>,
    mut commands: Commands,
) {
    let centres = Vec::from_iter(actions.read().filter_map(|action| heroes.get(action.player).ok()));
    for centre in &centres {
        commands.spawn(ripple(centre, 2.0 * SHOCK_REACH));
    }
    for (slime, place) in slimes {
        if centres.iter().any(|centre| centre.translation.distance(place.translation) < SHOCK_REACH) {
            commands.entity(slime).despawn();
            commands.spawn(ripple(place, 50.0));
            popped.write(Popped);
        }
    }
}

fn count(mut popped: MessageReader<Popped>, mut score: ResMut<Score>) {
    popped.read().for_each(|_| score.0 += 1);
}

fn bite(
    heroes: Query<(Entity, &mut Hero, &Transform, &mut LinearVelocity)>,
    slimes: Query<&Transform, With<Slime>>,
    time: Res<Time>,
    mut commands: Commands,
) {
    for (entity, mut hero, place, mut velocity) in heroes {
        let mut ways = slimes.iter().map(|slime| (place.translation - slime.translation).xy());
        let has_recovered = hero.recovery.tick(time.delta()).is_finished();
        let Some(away) = ways.find(|way| has_recovered && way.length() < 34.0) else { continue };
        hero.hearts -= 1;
        hero.recovery.reset();
        velocity.0 = away.normalize_or_zero() * 600.0;
        commands.trigger(Hurt);
        if hero.hearts == 0 {
            commands.entity(entity).despawn();
        }
    }
}

fn judge(heroes: Query<&Hero>, mut round: ResMut<NextState<Round>>) {
    if heroes.is_empty() {
        round.set(Round::Over);
    }
}

fn restart(mut actions: MessageReader<FromPlayer<Action>>, mut round: ResMut<NextState<Round>>) {
    if actions.read().count() > 0 {
        round.set(Round::Fight);
    }
}

fn spread_ripples(ripples: Query<(Entity, &mut Ripple, &mut Sprite)>, time: Res<Time>, mut commands: Commands) {
    for (entity, mut ripple, mut sprite) in ripples {
        ripple.age += 3.0 * time.delta_secs();
        sprite.custom_size = Some(Vec2::splat(ripple.size * ripple.age.min(1.0).sqrt()));
        sprite.color.set_alpha(1.0 - ripple.age);
        if ripple.age >= 1.0 {
            commands.entity(entity).despawn();
        }
    }
}

fn flash_red(_: On<Hurt>, mut flash: ResMut<Flash>) {
    flash.0 = LinearRgba::rgb(0.4, 0.0, 0.0);
}

fn flash(mut popped: MessageReader<Popped>, mut flash: ResMut<Flash>, time: Res<Time>, mut commands: Commands) {
    flash.0.green += 0.05 * popped.read().count() as f32;
    flash.0 = flash.0.mix(&LinearRgba::BLACK, (5.0 * time.delta_secs()).min(1.0));
    commands.insert_resource(ClearColor(flash.0.into()));
}

fn write_headline(
    hero: Option<Single<&Hero, With<Mine>>>,
    round: If<Res<State<Round>>>,
    score: Res<Score>,
    mut headline: ResMut<Headline>,
) {
    headline.0 = match round.get() {
        Round::Fight => format!("Hearts: {}   Score: {}", hero.map_or(0, |hero| hero.hearts), score.0),
        Round::Over => format!("Score: {}   Space begins the next round", score.0),
    };
}
