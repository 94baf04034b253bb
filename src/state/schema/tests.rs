//! The limits of a world's descriptions, and what becomes of damaged ones.

use super::{
    descriptions::{Describe, Description, Descriptions},
    *,
};
use crate::{
    raft::{LogIndex, NodeId},
    state::{Reject, Store, seal},
    wire,
};
use bytes::Bytes;

const MEBIBYTE: usize = 1024 * 1024;
const ADA: NodeId = NodeId(1);
const BOB: NodeId = NodeId(2);

pub(crate) fn members<N: ToString>(members: impl IntoIterator<Item = (N, u32)>) -> Vec<Member> {
    members.into_iter().map(|(name, node)| Member { name: name.to_string(), node: NodeIndex(node) }).collect()
}

/// The first node is the root.
pub(crate) fn schema(nodes: impl IntoIterator<Item = Node>) -> Schema {
    Schema { root: NodeIndex(0), nodes: nodes.into_iter().collect() }
}

fn description(name: &str, version: u16) -> Description {
    let schema = Schema::unknown();
    Description { name: name.into(), is_command: false, version, schema, edition: 0, migrations: Vec::new() }
}

/// Has every kind of node, and contains itself.
fn chest() -> Description {
    let schema = schema([
        Node::Fields(members([("lid", 1), ("coins", 2), ("inner", 3), ("tags", 5), ("prices", 6), ("size", 7)])),
        Node::Variants(members([("Open", 8), ("Locked", 9)])),
        Node::Leaf(Leaf::U32),
        Node::Option(NodeIndex(4)),
        Node::List(NodeIndex(0)),
        Node::Set(NodeIndex(2)),
        Node::Map { key: NodeIndex(9), value: NodeIndex(2) },
        Node::Array { item: NodeIndex(2), length: 3 },
        Node::Unknown,
        Node::Leaf(Leaf::Entity),
    ]);
    Description { schema, edition: 2, migrations: vec![300], ..description("chest", 7) }
}

/// Returns a description that takes this many bytes as the only one in a list.
fn of_size(name: &str, bytes: usize) -> Description {
    let padded = |length| description(&(name.to_owned() + &" ".repeat(length)), 0);
    let excess = wire::encode(&vec![padded(bytes)]).unwrap().len() - bytes;
    padded(bytes - excess)
}

fn is_same(one: Part, other: Part) -> bool {
    one.disagreement(other, Agreement::Exact).is_none()
}

fn send(world: &mut Descriptions, list: &[Description]) -> Result<(), Reject> {
    let parts = Describe::parts(&Vec::from_iter(list));
    parts.into_iter().try_for_each(|part| world.take_part(part, ADA, LogIndex(1)))
}

fn part(number: u32, is_last: bool, bytes: &[u8]) -> Describe {
    wire::decode(&wire::encode(&(number, is_last, bytes)).unwrap(), usize::MAX).unwrap()
}

/// Opens a store whose descriptions may be any that a file could have.
fn open(all: &[Description], arriving: Option<(NodeId, Vec<Bytes>)>) -> Option<Store> {
    let store = Store::default();
    Store::open(&wire::encode(&(&store, &store.work, all, LogIndex(1), arriving)).unwrap())
}

// Logs keep this command, so its former encodings have to stay readable.
#[test]
fn the_encoding_of_a_description_is_stable() {
    let command = seal(&Describe::parts(&[&chest()])[0]).unwrap();
    let hex: String = command.iter().map(|byte| format!("{byte:02x}")).collect();
    assert_eq!(hex, include_str!("../../golden/describe.txt").trim());
}

#[test]
fn a_world_keeps_4096_descriptions_and_can_still_replace_them() {
    let all = Vec::from_iter((0..=4_096).map(|version| description("a", version)));
    let mut world = Descriptions::default();
    send(&mut world, &all[..4_095]).unwrap();
    let too_many = Reject::because("the room has too many descriptions of types");
    assert_eq!(send(&mut world, &all[4_095..]), Err(too_many));
    assert_eq!(world.iter().count(), 4_095);

    send(&mut world, &all[4_095..4_096]).unwrap();
    send(&mut world, &[Description { edition: 1, ..description("a", 5) }]).unwrap();
    assert_eq!(world.iter().count(), 4_096);
    assert_eq!(world.get("a", false, 5).unwrap().edition, 1);
    assert!(open(&all[..4_096], None).is_some() && open(&all, None).is_none());
}

#[test]
fn a_list_that_is_too_long_is_not_accepted_in_part() {
    let mut list = vec![description("a", 0); 4_097];
    list.push(description("b", 0));
    let mut world = Descriptions::default();
    assert!(send(&mut world, &list).is_err());
    assert_eq!(world.iter().count(), 0);
}

#[test]
fn a_world_keeps_a_mebibyte_of_descriptions() {
    let mut world = Descriptions::default();
    send(&mut world, &[of_size("a", MEBIBYTE / 2)]).unwrap();
    // Both lists have a byte for their length, and the world needs only one.
    assert!(send(&mut world, &[of_size("b", MEBIBYTE / 2 + 2)]).is_err());
    assert_eq!(world.iter().count(), 1);
    send(&mut world, &[of_size("b", MEBIBYTE / 2 + 1)]).unwrap();
    assert!(open(&[of_size("a", MEBIBYTE)], None).is_some() && open(&[of_size("a", MEBIBYTE + 1)], None).is_none());
}

#[test]
fn a_list_without_an_end_is_dropped_and_a_full_world_opens_until_then() {
    let mut store = open(&[of_size("a", MEBIBYTE)], None).unwrap();
    let send =
        |store: &mut Store, number| store.descriptions.take_part(part(number, false, &[0; 4_070]), ADA, LogIndex(2));
    (0..262).for_each(|number| send(&mut store, number).unwrap());
    assert!(Store::open(&store.seal()).is_some_and(|opened| opened == store));
    assert_eq!(send(&mut store, 262), Err(Reject::because("the descriptions of the types are too large")));
    assert!(store.seal().len() < MEBIBYTE + 100);
}

// Further parts could make such a world too large to open again.
#[test]
fn a_file_with_more_arriving_parts_than_commands_can_bring_is_refused() {
    let opens = |count, bytes| open(&[], Some((ADA, vec![Bytes::from(vec![0; bytes]); count]))).is_some();
    assert!(opens(262, 4_096));
    assert!(!opens(263, 1) && !opens(1, 4_097));
}

#[test]
fn a_loaded_world_keeps_its_own_descriptions_if_the_rooms_do_not_fit() {
    let mut loaded = open(&[of_size("a", MEBIBYTE)], None).unwrap().descriptions;
    loaded.join(&open(&[chest()], None).unwrap().descriptions, LogIndex(2));
    assert!(loaded.is_valid() && loaded.iter().count() == 1);
}

#[test]
fn parts_count_only_in_their_order_and_from_one_author() {
    let bytes = wire::encode(&vec![chest()]).unwrap();
    let (first, second) = bytes.split_at(10);
    let mut world = Descriptions::default();
    world.take_part(part(0, false, first), ADA, LogIndex(1)).unwrap();
    for (number, author) in [(1, BOB), (2, ADA), (u32::MAX, ADA)] {
        world.take_part(part(number, true, second), author, LogIndex(2)).unwrap();
        assert_eq!(world.iter().count(), 0);
    }
    world.take_part(part(1, true, second), ADA, LogIndex(3)).unwrap();
    assert!(world.iter().eq([&chest()]));
}

#[test]
fn a_truncated_or_extended_list_and_a_huge_count_are_rejected() {
    let bytes = wire::encode(&vec![chest()]).unwrap();
    let truncated = (0..bytes.len()).map(|end| bytes[..end].to_vec());
    let huge = [
        wire::encode(&u64::MAX).unwrap(),
        wire::encode(&(1_u8, "a", false, 0_u16, 0_u32, u64::MAX)).unwrap(),
        [&bytes[..], &[0]].concat(),
    ];
    for damaged in truncated.chain(huge) {
        let mut world = Descriptions::default();
        let taken = world.take_part(part(0, true, &damaged), ADA, LogIndex(1));
        assert_eq!(taken, Err(Reject::because("the command can't be decoded")), "{damaged:?}");
        assert_eq!(world.iter().count(), 0);
    }
}

#[test]
fn a_list_with_any_flipped_bit_is_rejected_or_can_be_compared_and_stored() {
    let chest = chest();
    let bytes = wire::encode(&vec![&chest]).unwrap();
    for bit in 0..bytes.len() * 8 {
        let mut damaged = bytes.clone();
        damaged[bit / 8] ^= 1 << (bit % 8);
        let mut store = Store::default();
        let taken = store.descriptions.take_part(part(0, true, &damaged), ADA, LogIndex(1));
        assert!(taken.is_ok() || store.descriptions.iter().count() == 0, "bit {bit}");
        for stored in store.descriptions.iter().map(|stored| stored.schema.root()) {
            let agrees = stored.disagreement(chest.schema.root(), Agreement::Positional).is_none();
            assert!(is_same(stored, stored) && (agrees || !is_same(stored, chest.schema.root())), "bit {bit}");
        }
        assert_eq!(Store::open(&store.seal()), Some(store), "bit {bit}");
    }
}

#[test]
fn cycles_and_missing_nodes_can_be_compared() {
    let number = schema([Node::Leaf(Leaf::U8)]);
    let own_newtype = schema([Node::Fields(members([("0", 0)]))]);
    let own_item = schema([Node::List(NodeIndex(0))]);
    let longer_cycle = schema([Node::List(NodeIndex(1)), Node::List(NodeIndex(0))]);
    assert!(is_same(own_newtype.root(), own_newtype.root()) && !is_same(own_newtype.root(), number.root()));
    assert!(is_same(own_item.root(), longer_cycle.root()) && !is_same(own_item.root(), own_newtype.root()));

    let missing = number.root().at(NodeIndex(u32::MAX));
    assert!(is_same(missing, Schema::unknown().root()) && !is_same(missing, number.root()));
}

#[test]
fn a_comparison_of_too_many_pairs_ends_with_a_disagreement() {
    let cycle = |length: u32| schema((1..=length).map(|next| Node::List(NodeIndex(next % length))));
    // Two cycles whose lengths have no common divisor meet in every pair of nodes.
    assert!(is_same(cycle(511).root(), cycle(513).root()));
    assert!(!is_same(cycle(512).root(), cycle(513).root()));
}
