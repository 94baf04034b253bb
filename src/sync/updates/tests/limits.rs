//! The limits for a converted value, beyond which an update refuses the world.

use super::*;

/// Returns the schema of a number in newtypes.
fn nested(levels: u32) -> Schema {
    schema((1..levels).map(|next| Node::Fields(members([("0", next)]))).chain([Node::Leaf(Leaf::U8)]))
}

/// Returns the schema of a struct whose fields take no bytes.
fn with_fields(names: impl Iterator<Item = String>) -> Schema {
    schema([Node::Fields(members(names.map(|name| (name, 1)))), nothing()])
}

#[test]
fn a_value_has_at_most_128_levels() {
    let mut build = Build::new();
    // Taking a number is a level of its own, unless its type changes.
    assert_eq!(build.convert::<u16>(&nested(128), &[7]).unwrap(), 7);
    assert!(is_too_large(&build.convert::<u16>(&nested(129), &[7])));
}

#[test]
fn a_type_that_contains_itself_converts_until_it_is_too_deep() {
    let tree = |height| (1..height).fold(Tree::default(), |tree, _| Tree { branches: vec![tree] });
    let mut build = Build::new();
    let stored = build.schema_of::<Tree>();
    // A struct and its list are two levels.
    let bytes = build.encode(&tree(64));
    assert_eq!(build.convert::<Tree>(&stored, &bytes).unwrap(), tree(64));
    for height in [65, 100_000] {
        assert!(is_too_large(&build.convert::<Tree>(&stored, &[vec![1; height - 1], vec![0]].concat())));
    }
}

#[test]
fn a_value_has_at_most_16384_parts_and_64_for_each_byte() {
    let stored = schema([Node::List(NodeIndex(1)), nothing()]);
    let rewrite = |count: u64| Build::new().rewrite::<Vec<Empty>>(&stored, &wire::encode(&count).unwrap());
    // The list is a part too, and its length takes three bytes.
    let count_max = 16_384 + 3 * 64 - 1;
    assert!(rewrite(count_max).is_ok());
    assert!(is_too_large(&rewrite(count_max + 1)) && is_too_large(&rewrite(u64::MAX)));
}

#[test]
fn a_value_loses_at_most_256_fields() {
    let convert = |count| Build::new().convert::<Empty>(&with_fields((0..count).map(|it| format!("f{it}"))), &[]);
    assert!(convert(256).is_ok());
    assert!(is_too_large(&convert(257)));
}

#[test]
fn a_field_that_many_items_lose_before_their_migration_counts_once() {
    #[derive(Reflect)]
    struct First {
        cents: u32,
        is_shiny: bool,
    }
    #[derive(Reflect)]
    struct Second {
        cents: u32,
    }
    #[derive(Reflect, Debug, PartialEq, Clone)]
    struct Third {
        euros: u32,
    }
    #[derive(Reflect)]
    struct Purse<Coin> {
        coins: Vec<Coin>,
    }

    let mut build = Build::new().migrating(|coin: Second| Third { euros: coin.cents / 100 });
    let stored = build.schema_of::<Purse<First>>();
    let bytes = build.encode(&Purse { coins: (0..300).map(|_| First { cents: 200, is_shiny: true }).collect() });
    assert_eq!(build.convert::<Purse<Third>>(&stored, &bytes).unwrap().coins, vec![Third { euros: 2 }; 300]);
}

#[test]
fn a_stored_name_has_at_most_256_bytes() {
    let convert = |length| Build::new().convert::<Empty>(&with_fields(["a".repeat(length)].into_iter()), &[]);
    assert!(convert(256).is_ok());
    assert!(matches!(convert(257), Err(Refusal::LongName)));
}

#[derive(Reflect)]
enum Tool {
    Axe,
}

/// Returns the schema of a list of tuples with an enum that has very many variants.
fn tools() -> Schema {
    let variants = ["Axe".to_owned()].into_iter().chain((0..50_000).map(|number| format!("V{number}")));
    schema([
        Node::List(NodeIndex(1)),
        Node::Fields(members([("0", 2), ("1", 3)])),
        Node::Variants(members(variants.map(|name| (name, 3)))),
        nothing(),
    ])
}

// Comparing the types again for each item would block the app.
#[test]
fn the_items_of_a_list_share_one_comparison_of_their_types() {
    let bytes = wire::encode(&vec![0_u8; 4_000]).unwrap();
    assert_eq!(Build::new().convert::<Vec<(Tool, Empty)>>(&tools(), &bytes).unwrap().len(), 4_000);
}

#[test]
fn a_value_that_needs_too_many_large_comparisons_is_refused() {
    #[derive(Reflect)]
    enum Slot {
        Full(Tool, Empty),
    }
    // Each stored variant leads to the large enum by another node.
    let convert = |count: u32| {
        let mut stored = tools();
        stored.nodes[1] = Node::Variants(members((0..count).map(|number| ("Full", 4 + 2 * number))));
        for number in 0..count {
            stored.nodes.push(Node::Fields(members([("0", 5 + 2 * number), ("1", 3)])));
            stored.nodes.push(Node::Fields(members([("0", 2)])));
        }
        let items = Vec::from_iter((0..count).map(|variant| (variant, 0_u8)));
        Build::new().convert::<Vec<Slot>>(&stored, &wire::encode(&items).unwrap())
    };
    assert!(convert(2).is_ok());
    assert!(is_too_large(&convert(200)));
}

#[test]
fn a_dropped_field_remembers_at_most_4096_names() {
    let names = (0..5_000).map(|number| format!("f{number}"));
    let stored = with_fields(names);
    let lone = guesses::LoneField::new("", &members([("gone", 0)])[0], stored.root());
    assert!(lone.contains("f4095") && !lone.contains("f4096"));
}
