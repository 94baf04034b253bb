//! What people with changed programs can get a host to do, and which forwards a member believes.

use super::{
    head::Layout,
    hosting::{Charge, FileInfo, Files, Reply, Route, SavedRoom},
    protocol::{FORWARDS_MAX, GREETING, HEADS_MAX, Order, Response, Watch, encode, verify},
    *,
};
use crate::{
    feed::record::Kind,
    raft::{LogIndex, MEMBERS_MAX, Member, Membership, Permission, Standing},
    storage::Identity,
    wire::Invitation,
};
use bytes::Bytes;
use futures::executor::block_on;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Mutex,
    time::Duration,
};

/// A host with one room.
struct Host {
    keys: Keys,
    files: Mutex<BTreeMap<String, Bytes>>,
}

impl Files for &Host {
    async fn list(&self, _: &str) -> Result<Vec<FileInfo>, SavingError> {
        Ok(self.all().into_iter().map(|(path, it)| FileInfo::new(path, it.len() as u64, Duration::ZERO)).collect())
    }

    async fn get(&self, path: &str) -> Result<Option<Bytes>, SavingError> {
        Ok(self.all().remove(path))
    }

    async fn put(&self, path: &str, bytes: Bytes) -> Result<(), SavingError> {
        self.files.lock().unwrap().insert(path.into(), bytes);
        Ok(())
    }

    async fn delete(&self, file: &FileInfo) -> Result<(), SavingError> {
        self.files.lock().unwrap().remove(&file.path);
        Ok(())
    }

    fn charge(&self, _: Charge) -> Result<(), SavingError> {
        Ok(())
    }
}

impl Host {
    /// Returns a host that has one head.
    fn new() -> (Self, Head) {
        let host = Self { keys: Keys::new(&invitation()), files: Mutex::default() };
        let head = head(&host.keys, 0);
        host.order(&host.keys, &save(&head, None)).unwrap();
        (host, head)
    }

    fn all(&self) -> BTreeMap<String, Bytes> {
        self.files.lock().unwrap().clone()
    }

    fn send(&self, route: Route, body: Bytes) -> Reply {
        block_on(SavedRoom::new(self, self.keys.name, u64::MAX, None).reply(route, body))
    }

    fn post(&self, route: Route, request: &[u8]) -> Result<(), SavingError> {
        self.send(route, [GREETING, request].concat().into()).error.map_or(Ok(()), Err)
    }

    /// Signs an order with a fresh ticket.
    fn sign(&self, signer: &Keys, order: &Order) -> Bytes {
        let watch = encode(&Watch { summary: None, known_heads: BTreeSet::new() });
        let answer = self.send(Route::Watch, [GREETING, &watch].concat().into()).body;
        let response: Response<()> = crate::wire::decode_prefix(&answer[GREETING.len()..]).unwrap();
        signer.sign(Kind::Order, response.ticket, &encode(order))
    }

    fn order(&self, signer: &Keys, order: &Order) -> Result<(), SavingError> {
        self.post(Route::Order, &self.sign(signer, order))
    }
}

fn invitation() -> Invitation {
    Invitation::new(["ws://host.test"], Permission::Editor).unwrap()
}

fn member(who: &Identity, permission: Permission) -> Member {
    Member { standing: Standing::Voter, permission, key: who.public_key(), session: LogIndex(1) }
}

fn head(keys: &Keys, number: u8) -> Head {
    let layout = Layout { parts: Vec::new(), tail: vec![number].into() };
    Head::new(
        keys,
        Label { nonce: 0, switch: Switch::default(), pass: None, world: None, work_id: WorkId::default() },
        [(Section::Log, layout)].into(),
        &[],
    )
}

fn save(head: &Head, replaced: Option<&Head>) -> Order {
    Order::Save {
        purges: true,
        pass: None,
        head: head.file.clone(),
        parts: Vec::new(),
        replaces: replaced.iter().map(|it| it.id).collect(),
    }
}

#[test]
fn a_viewer_reads_a_head_but_can_neither_replace_it_nor_upload_an_old_one() {
    let (host, stored) = Host::new();
    let before = host.all();
    let viewer = Keys::new(&host.keys.invitation.clone().with_permission(Permission::Viewer).unwrap());
    assert!(Head::open(&viewer, verify(viewer.name, stored.file.clone()).unwrap()).is_ok());
    for other in [head(&viewer, 1), head(&host.keys, 1)] {
        assert_eq!(host.order(&viewer, &save(&other, Some(&stored))), Err(SavingError::BadRequest));
        assert_eq!(host.post(Route::Order, &other.file), Err(SavingError::BadRequest));
    }
    assert_eq!(host.all(), before);
    // Nor would a player take its head from a dishonest host.
    assert!(verify(viewer.name, head(&viewer, 1).file).is_err());
}

#[test]
fn a_removed_editor_can_destroy_nothing_under_the_locked_name_and_read_nothing_under_the_next() {
    let (host, stored) = Host::new();
    let old = &host.keys;
    let next = Keys::new(&old.invitation.renewed(1).unwrap());
    let forward = |id: &[u8], body: &[u8], key: [u8; 32]| Order::Forward {
        file: old.sign(Kind::Forward, FileId::of(id), body),
        lock: FileId::of(&key),
    };
    host.order(old, &forward(b"genuine", b"genuine", next.key_to(old))).unwrap();
    let before = host.all();

    assert_eq!(host.order(old, &save(&head(old, 1), Some(&stored))), Err(SavingError::Renewed));
    assert_eq!(host.order(old, &forward(b"genuine", b"forged", [7; 32])), Err(SavingError::BadRequest));
    assert_eq!(
        (0..50).filter(|it| host.order(old, &forward(&[*it], &[*it], [7; 32])).is_ok()).count(),
        FORWARDS_MAX - 1
    );
    assert_eq!(host.order(old, &Order::Clear { keys: vec![[7; 32]] }), Err(SavingError::Renewed));
    assert!(before.iter().all(|(path, file)| host.all().get(path) == Some(file)));
    assert!(Head::open(old, verify(next.name, head(&next, 1).file).unwrap()).is_err());

    host.order(old, &Order::Clear { keys: vec![next.key_to(old)] }).unwrap();
    assert!(host.all().keys().all(|path| !path.contains("head")));
}

#[test]
fn a_forward_opens_only_for_a_remaining_member_and_only_from_an_owner() {
    let old = Keys::new(&invitation());
    let next = old.invitation.renewed(1).unwrap();
    let [owner, friend, removed] = [(); 3].map(|()| Identity::generate(old.invitation.clone()));
    let mut before = Membership::default();
    for (who, permission) in
        [(&owner, Permission::Owner), (&friend, Permission::Editor), (&removed, Permission::Editor)]
    {
        before.members.insert(who.node(), member(who, permission));
    }
    let mut after = before.clone();
    after.members.remove(&removed.node());
    let genuine = Forward::new(&owner.key, &old, &next, &after);
    assert_eq!([&friend, &removed].map(|it| genuine.open(&it.key, &old, &before)), [Some(next.clone()), None]);

    let mut forged = Forward::new(&removed.key, &old, &next, &before);
    assert_eq!(forged.open(&friend.key, &old, &before), None);
    forged.sender = owner.public_key();
    assert_eq!(forged.open(&friend.key, &old, &before), None);
}

#[test]
fn a_pass_fits_one_room() {
    let [first, second] = [(); 2].map(|()| Keys::new(&invitation()).name);
    let pass = Pass::new("token", first);
    assert!(pass.is_for("token\n", first) && !pass.is_for("token", second) && !pass.is_for("other", first));
}

#[test]
fn the_number_of_heads_and_the_plain_size_of_a_part_are_limited() {
    let (host, stored) = Host::new();
    let keys = &host.keys;
    assert_eq!((1..99).filter(|it| host.order(keys, &save(&head(keys, *it), None)).is_ok()).count(), HEADS_MAX - 1);
    assert_eq!(host.order(keys, &save(&head(keys, 99), Some(&stored))), Ok(()));
    assert_eq!(keys.open(&keys.seal(&vec![0; keys::PART_BYTES_MAX + 1])), Err(SavingError::Damaged));
}

#[test]
fn release_5_refuses_todays_heads_and_the_commands_in_its_own_get_their_weight() {
    let keys = Keys::new(&invitation());
    let todays = head(&keys, 0);
    let record = verify(keys.name, todays.file.clone()).unwrap();
    let ((_, version), _) = crate::wire::decode_front::<(protocol::Inventory, u16)>(record.body()).unwrap();
    assert_ne!(version, 1);

    let world = WorldLabel { rank: Rank { work: 2, ..Rank::default() }, ..WorldLabel::default() };
    let plain = encode(&(Label { world: Some(world), ..todays.label }, &todays.sections));
    let work_in = |version: u16, ending: &[u8]| {
        let sealed = keys.seal(&[&plain, ending].concat());
        let file = keys.sign(Kind::Head, todays.id, &[encode(&(&todays.inventory, version)), sealed].concat());
        Head::open(&keys, verify(keys.name, file).unwrap()).unwrap().label.world.unwrap().rank.work
    };
    assert_eq!([work_in(1, &[]), work_in(version, &encode(&WorkId::default()))], [120, 2]);
}

#[test]
fn a_head_of_a_later_version_asks_for_an_update() {
    let keys = Keys::new(&invitation());
    let file = keys.sign(Kind::Head, FileId::default(), &encode(&(protocol::Inventory::default(), 3_u16)));
    assert_eq!(Head::open(&keys, verify(keys.name, file).unwrap()).err(), Some(SavingError::Outdated));
}

#[test]
fn a_changed_or_shortened_head_is_never_stored() {
    let (host, stored) = Host::new();
    let before = host.all();
    let file = head(&host.keys, 1).file;
    for position in 0..file.len() {
        let mut changed = file.to_vec();
        changed[position] ^= 1;
        for file in [changed.into(), file.slice(..position)] {
            let order = save(&Head { file, ..head(&host.keys, 1) }, Some(&stored));
            assert_eq!(host.order(&host.keys, &order), Err(SavingError::BadRequest));
        }
    }
    assert_eq!(host.all(), before);
}

#[test]
fn a_replayed_order_changes_nothing() {
    let (host, first) = Host::new();
    let keys = &host.keys;
    let [second, third] = [1, 2].map(|number| head(keys, number));
    let recorded = host.sign(keys, &save(&second, Some(&first)));
    host.post(Route::Order, &recorded).unwrap();
    host.order(keys, &save(&third, Some(&second))).unwrap();
    for files in [host.all(), BTreeMap::new()] {
        *host.files.lock().unwrap() = files.clone();
        host.post(Route::Order, &recorded).unwrap();
        assert_eq!(host.send(Route::Order, recorded.clone()).status, 400, "it passes without its greeting");
        assert_eq!(host.all(), files);
    }
}

#[test]
fn an_order_without_a_ticket_changes_nothing() {
    let (host, first) = Host::new();
    let before = host.all();
    let order = host.keys.sign(Kind::Order, FileId::default(), &encode(&save(&head(&host.keys, 1), Some(&first))));
    assert_eq!(host.send(Route::Order, order.clone()).status, 400);
    host.post(Route::Order, &order).unwrap();
    assert_eq!(host.all(), before);
}

#[test]
fn a_room_that_the_operator_has_removed_is_not_saved_again() {
    let (host, stored) = Host::new();
    block_on(SavedRoom::new(&host, host.keys.name, u64::MAX, None).remove()).unwrap();
    assert_eq!(host.order(&host.keys, &save(&stored, None)), Err(SavingError::Removed));
    assert!(host.all().values().all(Bytes::is_empty));
}

#[test]
fn a_forward_for_the_most_members_fits() {
    let (host, _) = Host::new();
    let people = [(); MEMBERS_MAX].map(|()| Identity::generate(host.keys.invitation.clone()));
    let members = people.iter().map(|who| (who.node(), member(who, Permission::Viewer))).collect();
    let next = host.keys.invitation.renewed(1).unwrap();
    let forward = Forward::new(&people[0].key, &host.keys, &next, &Membership { members, ..Membership::default() });
    let body = host.keys.seal(&encode(&forward));
    let file = host.keys.sign(Kind::Forward, FileId::of(&body), &body);
    assert_eq!(host.order(&host.keys, &Order::Forward { file, lock: FileId::default() }), Ok(()));
}
