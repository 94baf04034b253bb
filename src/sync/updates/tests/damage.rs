//! Damaged schemas and values are refused or converted, without a panic and with bounded work.

use super::*;
use crate::raft::Dice;
use std::{
    collections::BTreeSet,
    panic::{AssertUnwindSafe, catch_unwind},
};

const SEEDS: u64 = 5_000;

#[derive(Reflect)]
enum Lid {
    Open,
    Locked { key: char, turns: (u8, i16) },
}

#[derive(Reflect)]
struct FormerPrice {
    cents: u32,
}

#[derive(Reflect)]
struct Price {
    euros: f64,
}

#[derive(Reflect)]
struct FormerChest {
    name: String,
    lid: Lid,
    weight: f32,
    size: [u8; 3],
    prices: BTreeMap<u8, FormerPrice>,
    tags: Vec<u16>,
    owner: Option<u64>,
    tree: Tree,
}

#[derive(Reflect)]
struct Chest {
    tree: Tree,
    lid: Option<Lid>,
    name: String,
    weight: f64,
    size: Vec<u32>,
    prices: BTreeMap<u16, Price>,
    tags: bevy_platform::collections::HashSet<u16>,
    owner: u64,
    is_new: bool,
}

/// Returns a build, and the schema and the bytes of a chest that it can convert.
fn stored_chest() -> (Build, Schema, Vec<u8>) {
    let mut build = Build::new().migrating(|price: FormerPrice| Price { euros: f64::from(price.cents) / 100.0 });
    let chest = FormerChest {
        name: "oak".into(),
        lid: Lid::Locked { key: 'é', turns: (3, -300) },
        weight: 1.5,
        size: [1, 2, 3],
        prices: [(1, FormerPrice { cents: 70_000 }), (2, FormerPrice { cents: 5 })].into(),
        tags: vec![4, 400],
        owner: Some(9),
        tree: Tree { branches: vec![Tree::default(), Tree::default()] },
    };
    let stored = build.schema_of::<FormerChest>();
    let bytes = build.encode(&chest);
    assert_eq!(build.convert::<Chest>(&stored, &bytes).unwrap().owner, 9);
    (build, stored, bytes)
}

#[test]
fn a_truncated_or_extended_value_is_called_damaged() {
    let (mut build, stored, bytes) = stored_chest();
    for damaged in (0..bytes.len()).map(|end| bytes[..end].to_vec()).chain([[&bytes[..], &[0]].concat()]) {
        assert!(matches!(build.convert::<Chest>(&stored, &damaged), Err(Refusal::Damaged)), "{damaged:?}");
    }
    let number = schema([Node::Leaf(Leaf::F32)]);
    assert!(matches!(build.convert::<f64>(&number, &[0, 0]), Err(Refusal::Damaged)));
}

#[test]
fn a_schema_that_never_reaches_a_byte_is_refused() {
    let mut build = Build::new();
    for cycle in [
        Node::Fields(members([("0", 0)])),
        Node::Fields(members([("branches", 0), ("other", 0)])),
        Node::Array { item: NodeIndex(0), length: u32::MAX },
    ] {
        let mut stored = schema([cycle, Node::Fields(members([("gone", 0)]))]);
        assert!(build.convert::<Tree>(&stored, &[]).is_err());
        stored.root = NodeIndex(1);
        assert!(is_too_large(&build.convert::<Empty>(&stored, &[])));
    }
}

#[test]
fn a_missing_node_counts_as_undescribed() {
    for stored in [schema([]), schema([Node::Fields(members([("branches", u32::MAX)]))])] {
        assert!(matches!(Build::new().convert::<Tree>(&stored, &[0]), Err(Refusal::Undescribed)));
    }
}

#[test]
fn a_huge_count_in_a_dropped_field_is_refused() {
    let huge = wire::encode(&u64::MAX).unwrap();
    let convert = |node| {
        let stored = schema([Node::Fields(members([("gone", 1)])), node, nothing()]);
        Build::new().convert::<Empty>(&stored, &huge)
    };
    let item = NodeIndex(2);
    for node in [Node::List(item), Node::Map { key: item, value: item }, Node::Array { item, length: u32::MAX }] {
        assert!(is_too_large(&convert(node)));
    }
    for node in [Node::Leaf(Leaf::Text), Node::Variants(members([("Only", 2)]))] {
        assert!(matches!(convert(node), Err(Refusal::Damaged)));
    }
}

#[test]
fn migrations_that_lead_to_each_other_end() {
    let build = Build::new().migrating(|_: FormerPrice| Price { euros: 0.0 });
    let mut build = build.migrating(|_: Price| FormerPrice { cents: 0 });
    assert!(build.convert::<Price>(&schema([Node::Leaf(Leaf::Bool)]), &[1]).is_err());
}

fn below(dice: &mut Dice, count: usize) -> usize {
    (dice.roll() % count as u64) as usize
}

fn damage_bytes(dice: &mut Dice, bytes: &mut Vec<u8>) {
    let position = below(dice, bytes.len() + 1);
    match below(dice, 8) {
        0 => bytes.truncate(position),
        1 => bytes.insert(position, dice.roll() as u8),
        2 => _ = bytes.splice(position..position, wire::encode(&(u64::MAX >> below(dice, 64))).unwrap()),
        _ => bytes.iter_mut().skip(position).take(1).for_each(|byte| *byte ^= 1 << below(dice, 8)),
    }
}

/// Replaces a node with one that may refer to any other, to itself, or to none.
fn damage_node(dice: &mut Dice, nodes: &mut [Node]) {
    let [first, second] = [(); 2].map(|()| below(dice, nodes.len() + 1) as u32);
    let item = NodeIndex(first);
    let node = match below(dice, 8) {
        0 => Node::Option(item),
        1 => Node::List(item),
        2 => Node::Map { key: item, value: NodeIndex(second) },
        3 => Node::Array { item, length: u32::MAX >> below(dice, 32) },
        4 => Node::Fields(members([("0", first), ("1", second)].into_iter().take(below(dice, 3)))),
        5 => Node::Fields(members([("branches", first), ("cents", second)])),
        6 => Node::Variants(members([("Open", first), ("Locked", second)])),
        _ => nodes.get(first as usize).cloned().unwrap_or(Node::Unknown),
    };
    nodes.iter_mut().skip(second as usize).take(1).for_each(|old| *old = node.clone());
}

#[test]
fn randomly_damaged_schemas_and_values_are_refused_or_stay_small() {
    let (mut build, intact, value) = stored_chest();
    let mut outcomes = BTreeSet::new();
    for seed in 0..SEEDS {
        let dice = &mut Dice::new(seed);
        let mut stored = intact.clone();
        let mut bytes = value.clone();
        for _ in 0..=below(dice, 3) {
            match below(dice, 3) {
                0 => damage_bytes(dice, &mut bytes),
                1 => damage_node(dice, &mut stored.nodes),
                _ => {
                    let mut encoded = wire::encode(&stored).unwrap();
                    damage_bytes(dice, &mut encoded);
                    stored = wire::decode(&encoded, usize::MAX).unwrap_or(stored);
                }
            }
        }
        let rewritten = catch_unwind(AssertUnwindSafe(|| build.rewrite::<Chest>(&stored, &bytes)));
        let outcome = match rewritten.unwrap_or_else(|_| panic!("seed {seed} has panicked")) {
            Ok(converted) => {
                assert!(converted.len() <= 16 * bytes.len() + 64, "seed {seed} gives {} bytes", converted.len());
                _ = codec::decode::<Chest>(&build.history().world, &converted);
                "Converted".to_owned()
            }
            Err(refusal) => format!("{refusal:?}").chars().take_while(char::is_ascii_alphabetic).collect(),
        };
        outcomes.insert(outcome);
    }
    for expected in ["Converted", "Damaged", "TooLarge", "Undescribed", "OtherType", "VariantGone"] {
        assert!(outcomes.contains(expected), "no seed ends as {expected}");
    }
}
