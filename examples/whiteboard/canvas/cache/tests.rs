//! Which entities a frame draws.

use super::*;
use crate::{canvas::footprint::track_damage, drawing::theme::Theme};

/// A crowded board with two neighbours, an entity far from them, and one beyond the window's right edge.
struct Scene {
    app: App,
    entities: [Entity; 4],
}

fn footprint(x: f32) -> Footprint {
    Footprint { area: Rect::new(x, 100.0, x + 50.0, 150.0), triangles: 60_000 }
}

impl Scene {
    fn new(has_graphics_card: bool) -> Self {
        let mut app = App::new();
        app.add_plugins(track_damage)
            .insert_resource(Policy::new(has_graphics_card, 2_048))
            .init_resource::<View>()
            .init_resource::<Paper>()
            .init_resource::<Time<Real>>()
            .init_resource::<Assets<Image>>()
            .init_resource::<Missed>()
            .init_resource::<Plan>()
            .init_resource::<Layers>()
            .add_systems(Update, (plan_frame, cull).chain());
        app.world_mut().spawn((Window::default(), PrimaryWindow));
        let entities = [100.0, 140.0, 500.0, 1_300.0].map(|x| app.world_mut().spawn(footprint(x)).id());
        let mut scene = Self { app, entities };
        assert_eq!(scene.drawn_after(|_| {}), [0, 1, 2]);
        scene
    }

    fn drawn_after(&mut self, change: impl FnOnce(&mut World)) -> Vec<usize> {
        change(self.app.world_mut());
        self.app.update();
        let is_visible = |nth: usize| self.app.world().get(self.entities[nth]) == Some(&Visibility::Inherited);
        (0..4).filter(|nth| self.layers().draws_board && is_visible(*nth)).collect()
    }

    fn layers(&self) -> &Layers {
        self.app.world().resource()
    }

    fn is_stretched(&self) -> bool {
        self.layers().cached.is_some_and(|cached| cached.shown != cached.valid)
    }
}

#[test]
fn a_change_redraws_the_old_place_and_the_new_one() {
    let mut scene = Scene::new(false);
    let [first, ..] = scene.entities;
    assert!(scene.drawn_after(|_| {}).is_empty());
    assert_eq!(scene.drawn_after(|world| _ = world.entity_mut(first).insert(footprint(800.0))), [0, 1]);
    assert_eq!(scene.drawn_after(|world| _ = world.entity_mut(first).insert(footprint(520.0))), [0, 2]);
    assert_eq!(scene.drawn_after(|world| _ = world.despawn(first)), [2]);
}

#[test]
fn panning_draws_only_what_comes_into_sight() {
    let mut scene = Scene::new(false);
    assert_eq!(scene.drawn_after(|world| world.resource_mut::<View>().corner.x = 200.3), [3]);
    assert!(scene.drawn_after(|world| world.resource_mut::<View>().corner.x = 0.0).is_empty());
    assert!(scene.drawn_after(|world| world.resource_mut::<View>().corner.x = f32::MAX).is_empty());
}

#[test]
fn a_pause_in_panning_draws_what_comes_next() {
    let mut scene = Scene::new(false);
    let [.., last] = scene.entities;
    scene.app.world_mut().entity_mut(last).insert(footprint(1_450.0));
    assert!(scene.drawn_after(|world| world.resource_mut::<View>().corner.x = 60.0).is_empty());
    assert!(scene.layers().is_changed);
    assert_eq!(scene.drawn_after(|_| {}), [3]);
    assert!(!scene.layers().is_changed);
    assert!(scene.drawn_after(|world| world.resource_mut::<View>().corner.x = 250.0).is_empty());
}

#[test]
fn another_theme_or_a_missed_frame_redraws_everything() {
    let dark = Paper { theme: Theme::Dark, background: None };
    let mut scene = Scene::new(false);
    assert_eq!(scene.drawn_after(|world| world.insert_resource(dark)), [0, 1, 2]);
    assert_eq!(scene.drawn_after(|world| world.resource::<Missed>().0.store(true, Ordering::Relaxed)), [0, 1, 2]);
    assert!(scene.layers().draws_panels);
}

#[test]
fn a_crowded_board_is_stretched_until_the_zoom_rests() {
    let mut scene = Scene::new(false);
    assert!(scene.drawn_after(|world| world.resource_mut::<View>().zoom = 1.1).is_empty() && scene.is_stretched());
    assert_eq!(scene.drawn_after(|world| world.resource_mut::<Time<Real>>().advance_by(ZOOM_REST)), [0, 1, 2]);
    assert!(!scene.is_stretched() && scene.layers().is_changed);
    assert_eq!(scene.drawn_after(|world| world.resource_mut::<View>().zoom = 0.5), [0, 1, 2, 3], "too far to stretch");
}

#[test]
fn everything_is_drawn_if_that_is_cheap_or_the_window_is_too_large_to_cache() {
    assert_eq!(Scene::new(true).drawn_after(|world| world.resource_mut::<View>().corner.x = 1.0), [0, 1, 2]);
    assert_eq!(Scene::new(false).drawn_after(|world| world.insert_resource(Policy::new(false, 1_500))), [0, 1, 2]);
}

#[test]
fn a_change_out_of_sight_leaves_the_window_as_it_is() {
    for has_graphics_card in [false, true] {
        let mut scene = Scene::new(has_graphics_card);
        let [first, .., last] = scene.entities;
        assert!(scene.drawn_after(|world| _ = world.despawn(last)).is_empty());
        assert!(!scene.layers().is_changed && !scene.layers().draws_panels);
        assert!(scene.drawn_after(|world| _ = world.despawn(first)).contains(&1) && scene.layers().is_changed);
    }
}

#[test]
fn stretching_keeps_the_middle_of_the_zoom_in_place() {
    let sight = |middle, scale| Sight { window: IRect::from_center_size(middle, IVec2::splat(512)), scale };
    let middle = IVec2::new(100_000_001, -77);
    let Cached { shown, valid, .. } = Cache::new(default(), sight(middle, 1.0), default()).show(sight(2 * middle, 2.0));
    assert_eq!((shown.center(), 2.0 * shown.size()), (valid.center(), valid.size()));
}
