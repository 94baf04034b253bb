//! Finds a way of horizontal and vertical segments around rectangles. All lengths are in board pixels.

use crate::drawing::hit::overlap;
use bevy::math::{IVec2, Rect, Vec2};
use pathfinding::directed::astar::astar;

/// The distances that a way keeps from rectangles. The smaller ones are for narrow places.
pub const MARGINS_PX: [f32; 3] = [32.0, 12.0, 4.0];
/// A way may be this much longer to save a bend.
const BEND_PX: f32 = 60.0;
/// The maximum number of rectangles that one way goes round.
const OBSTACLES_MAX: usize = 24;
/// How far from the ends a way may lead.
pub const REACH_PX: f32 = 1_000.0;
const HEADINGS: [IVec2; 4] = [IVec2::X, IVec2::Y, IVec2::NEG_X, IVec2::NEG_Y];

/// An end of a way.
#[derive(Clone, Copy, Debug)]
pub struct Port {
    pub at: Vec2,
    /// The rectangle around its shape, and the direction in which the way leaves that.
    pub side: Option<(Rect, IVec2)>,
}

impl Port {
    /// Returns where the way is clear of the shape.
    fn outside(self, margin: f32) -> Vec2 {
        let Some((shape, out)) = self.side else { return self.at };
        let (around, out) = (shape.inflate(margin), out.as_vec2());
        self.at + out * (around.min - self.at).dot(out).max((around.max - self.at).dot(out)).max(1.0)
    }
}

/// Returns whether a way leads through the inside of a rectangle.
pub fn crosses(way: &[Vec2], area: Rect) -> bool {
    way.windows(2).any(|ends| ends[0].min(ends[1]).cmplt(area.max).all() && ends[0].max(ends[1]).cmpgt(area.min).all())
}

/// Returns the ends and bends of a short way, if there is one. Rectangles around an end are no obstacles.
pub fn find(ports: [Port; 2], obstacles: &[Rect]) -> Option<Vec<Vec2>> {
    let reach = Rect::from_corners(ports[0].at, ports[1].at).inflate(REACH_PX);
    let own: Vec<_> = ports.iter().filter_map(|port| Some(port.side?.0)).collect();
    let is_other = |area: &Rect| !own.contains(area) && !ports.iter().any(|port| area.contains(port.at));
    let near: Vec<_> = obstacles.iter().copied().filter(|area| overlap(*area, reach) && is_other(area)).collect();
    MARGINS_PX.into_iter().find_map(|margin| {
        // Only the rectangles that have been in the way add lines to the grid.
        let mut avoided: Vec<_> = own.iter().map(|area| area.inflate(margin)).collect();
        while avoided.len() <= OBSTACLES_MAX {
            let (way, known) = (search(ports, margin, &avoided, reach)?, avoided.len());
            avoided
                .extend(near.iter().filter(|it| crosses(&way, it.inflate(margin / 2.0))).map(|it| it.inflate(margin)));
            if avoided.len() == known {
                return Some(way);
            }
        }
        None
    })
}

/// Searches the grid of the lines along all edges, through both ends, and midway between those.
fn search(ports: [Port; 2], margin: f32, avoided: &[Rect], reach: Rect) -> Option<Vec<Vec2>> {
    let [from, to] = ports.map(|port| port.outside(margin));
    let middle = from.midpoint(to);
    let [columns, rows] = [0, 1].map(|axis| {
        let points = avoided.iter().flat_map(|area| [area.min, area.max]).chain([from, middle, to]);
        let mut lines: Vec<_> = points.map(|at| at[axis]).collect();
        lines.sort_by(f32::total_cmp);
        lines.dedup();
        lines
    });
    let place = |node: IVec2| Some(Vec2::new(*columns.get(node.x as usize)?, *rows.get(node.y as usize)?));
    let index = |lines: &[f32], at: f32| lines.partition_point(|line| *line < at) as i32;
    let [start, goal] = [from, to].map(|at| IVec2::new(index(&columns, at.x), index(&rows, at.y)));
    let [leaving, outwards] = ports.map(|port| port.side.map_or(IVec2::ZERO, |(_, out)| out));
    let cost = |px: f32| (px * 100.0) as u64;
    let step = |(node, before): (IVec2, IVec2), heading: IVec2| {
        let (next, ends) = (node + heading, [place(node)?, place(node + heading)?]);
        let last = if next == goal { -outwards } else { heading };
        let is_free = || reach.contains(ends[1]) && !avoided.iter().any(|area| crosses(&ends, area.inflate(-0.5)));
        let bends = [before, last].iter().filter(|other| other.perp_dot(heading) != 0).count();
        // Of equally long ways, the one through the middle looks best.
        let weight = if (ends[0].cmpeq(middle) & ends[1].cmpeq(middle)).any() { 1.0 } else { 1.01 };
        let length = ends[0].distance(ends[1]) * weight + bends as f32 * BEND_PX;
        (before != -heading && last != -heading && is_free()).then(|| ((next, heading), cost(length)))
    };
    let (nodes, _) = astar(
        &(start, leaving),
        |state| HEADINGS.map(|heading| step(*state, heading)).into_iter().flatten(),
        |(node, heading)| {
            let rest = place(*node).map_or(Vec2::ZERO, |at| to - at);
            cost(rest.abs().element_sum() + bends_min(goal - *node, *heading, -outwards) * BEND_PX)
        },
        |(node, _)| *node == goal,
    )?;
    let inner = nodes.into_iter().filter_map(|(node, _)| place(node));
    Some(only_bends([ports[0].at].into_iter().chain(inner).chain([ports[1].at])))
}

/// Returns how often a way still has to bend at least, to cover an offset and arrive with the last heading.
fn bends_min(offset: IVec2, heading: IVec2, last: IVec2) -> f32 {
    match (heading.perp_dot(last) != 0, heading.perp_dot(offset) != 0) {
        _ if offset == IVec2::ZERO => 0.0,
        (false, false) => 0.0,
        (false, true) if last != IVec2::ZERO => 2.0,
        _ => 1.0,
    }
}

/// Leaves out the points that are in line with both neighbours.
pub fn only_bends(points: impl IntoIterator<Item = Vec2>) -> Vec<Vec2> {
    let mut way: Vec<Vec2> = Vec::new();
    for point in points {
        while matches!(way[..], [.., a, b] if (a.cmpeq(b) & b.cmpeq(point)).any()) {
            way.pop();
        }
        way.push(point);
    }
    way
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_way_leaves_and_enters_at_its_sides_and_crosses_nothing() {
        arbtest::arbtest(|u| {
            let mut boxes = Vec::new();
            for cell in 0..16 {
                let corner =
                    IVec2::new(cell % 4, cell / 4) * 200 + IVec2::new(u.int_in_range(0..=60)?, u.int_in_range(0..=60)?);
                boxes.push(Rect::from_corners(corner.as_vec2(), corner.as_vec2() + 100.0));
            }
            let sides =
                [(*u.choose(&boxes[..6])?, *u.choose(&HEADINGS)?), (*u.choose(&boxes[6..])?, *u.choose(&HEADINGS)?)];
            let ports =
                sides.map(|(area, out)| Port { at: area.center() + out.as_vec2() * 56.0, side: Some((area, out)) });
            let way = find(ports, &boxes).expect("there is space between the boxes");
            assert!(
                way.windows(2).all(|ends| ends[0].cmpeq(ends[1]).any()) && !boxes.iter().any(|it| crosses(&way, *it)),
                "{way:?}"
            );
            let headings = [way[1] - ports[0].at, way[way.len() - 2] - ports[1].at];
            assert_eq!(headings.map(|it| it.normalize().round().as_ivec2()), sides.map(|(_, out)| out), "{way:?}");
            Ok(())
        });
    }
}
