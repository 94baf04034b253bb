//! The status line that `--status-json` prints for scripts.

use crate::{
    board::{Board, Version},
    editor::saving,
    transfer::draw_queue::DrawQueue,
};
use bevy::prelude::*;
use bevy_quorum::{
    feed::Audience,
    link::Route,
    saved::{SaveProgress, SaveStatus},
};
use bevy_quorum::{
    prelude::{Blob, Peer, Permission, RendezvousState, Room, RoomStatus},
    raft::NodeId,
};
use serde::Serialize;
use std::collections::BTreeMap;

/// Updates [`StatusChange`].
pub struct StatusPlugin;

#[derive(SystemSet, Clone, Debug, PartialEq, Eq, Hash)]
pub struct StatusSystems;

impl Plugin for StatusPlugin {
    fn build(&self, app: &mut App) {
        app.init_resource::<StatusChange>().add_systems(PostUpdate, update.in_set(StatusSystems));
    }
}

/// The latest status line, and whether it changed this frame.
#[derive(Resource, Debug, Default)]
pub struct StatusChange {
    last: Option<StatusLine>,
    changed: bool,
    board: Option<(Version, BoardSummary)>,
}

/// What the status line says about the board.
#[derive(Clone, Debug, Default)]
pub struct BoardSummary {
    digest: String,
    elements: BTreeMap<&'static str, usize>,
}

impl StatusChange {
    /// Returns the status line, or `None` if it hasn't changed since the previous frame.
    pub fn line(&self) -> Option<&StatusLine> {
        self.last.as_ref().filter(|_| self.changed)
    }
}

fn update(
    rooms: Query<(&Room, Option<&Audience>, Option<(&SaveStatus, &SaveProgress)>)>,
    routes: Query<(&Peer, &Route)>,
    files: Query<&Blob>,
    board: Res<Board>,
    queue: Res<DrawQueue>,
    mut change: ResMut<StatusChange>,
) {
    change.changed = false;
    let Ok((room, audience, saving)) = rooms.single() else { return };
    let mut status = room.status().clone();
    status.pending += queue.len();
    let version = board.version();
    let summary = match change.board.take().filter(|(of, _)| *of == version) {
        Some((_, summary)) => summary,
        None => BoardSummary { digest: board.digest().to_string(), elements: board.kinds() },
    };
    let files: BTreeMap<_, _> = files.iter().map(|file| (file.id(), file)).collect();
    let held = files.values().filter(|file| room.has_blob(file)).count();
    let blobs = Blobs { held, wanted: files.len() - held };
    let routes = routes.iter().map(|(peer, route)| (node_name(peer.node), route.name())).collect();
    let audience =
        audience.map(|it| AudienceLine { watchers: it.watchers, problem: it.problem.map(|it| it.to_string()) });
    let mut line = StatusLine { routes, audience, ..StatusLine::new(&status, summary.clone(), blobs) };
    if let Some((status, progress)) = saving {
        line.add_saving(*status, *progress);
    }
    change.board = Some((version, summary));
    if status.node.is_some() && change.last.as_ref() != Some(&line) {
        change.last = Some(line);
        change.changed = true;
    }
}

fn saving_name(status: SaveStatus) -> Option<&'static str> {
    Some(match status {
        SaveStatus::Off => "off",
        SaveStatus::Loading { .. } => "loading",
        SaveStatus::Saving => "saving",
        SaveStatus::Saved => "saved",
        SaveStatus::Checking => "checking",
        SaveStatus::Unchecked(_) => "unchecked",
        SaveStatus::Incomplete => "incomplete",
        SaveStatus::Deleting | SaveStatus::NotDeleted(_) => "deleting",
        SaveStatus::Failed(_) => "failed",
        _ => return None,
    })
}

/// Scripts rely on the fields and their order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct StatusLine {
    node: Option<String>,
    role: String,
    leader: Option<String>,
    term: u64,
    commit: u64,
    applied: u64,
    voters: Vec<String>,
    learners: Vec<String>,
    peers: Vec<String>,
    pending: usize,
    strokes: usize,
    digest: String,
    relayed: Vec<String>,
    rendezvous: &'static str,
    permission: Option<&'static str>,
    blobs: Blobs,
    /// The number of shown elements of each kind.
    elements: BTreeMap<&'static str, usize>,
    /// How each connected peer is reached.
    routes: BTreeMap<String, &'static str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    audience: Option<AudienceLine>,
    /// The same for everybody who is drawing together. A board that waits for a majority has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    branch: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    saving: Option<&'static str>,
    /// Whether the host lacks work of this peer.
    #[serde(skip_serializing_if = "Option::is_none")]
    unsaved: Option<bool>,
    #[serde(skip_serializing_if = "Option::is_none")]
    upload_percent: Option<u8>,
    #[serde(skip_serializing_if = "Option::is_none")]
    saving_problem: Option<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
struct AudienceLine {
    watchers: u32,
    problem: Option<String>,
}

/// The number of pictures whose files are here, and of those that are still missing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Blobs {
    held: usize,
    wanted: usize,
}

impl StatusLine {
    pub fn new(status: &RoomStatus, board: BoardSummary, blobs: Blobs) -> Self {
        let BoardSummary { digest, elements } = board;
        Self {
            node: status.node.map(node_name),
            role: status.role.to_string(),
            leader: status.leader.map(node_name),
            term: status.term.in_branch(),
            commit: status.commit.0,
            applied: status.applied.0,
            voters: node_names(&status.voters),
            learners: node_names(&status.learners),
            peers: node_names(&status.peers),
            pending: status.pending,
            strokes: elements.get("stroke").copied().unwrap_or_default(),
            digest,
            relayed: node_names(&status.relayed),
            rendezvous: rendezvous_name(&status.rendezvous),
            permission: status.permission.map(permission_name),
            blobs,
            elements,
            routes: BTreeMap::new(),
            audience: None,
            saving: None,
            unsaved: None,
            upload_percent: None,
            saving_problem: None,
            branch: Some(status.term.branch()).filter(|branch| *branch > 0),
        }
    }

    fn add_saving(&mut self, status: SaveStatus, progress: SaveProgress) {
        self.saving = saving_name(status);
        self.unsaved = self.saving.map(|_| progress.has_unsaved_work);
        self.upload_percent = progress.upload_percent;
        self.saving_problem = saving::problem(status).map(|error| error.to_string());
    }

    pub fn json(&self) -> String {
        serde_json::to_string(self).expect("strings and numbers can be written as JSON")
    }
}

fn rendezvous_name(rendezvous: &RendezvousState) -> &'static str {
    match rendezvous {
        RendezvousState::Connecting => "connecting",
        RendezvousState::Connected => "connected",
        RendezvousState::Lost(_) => "lost",
        RendezvousState::Full(_) => "full",
        RendezvousState::Blocked(_) => "blocked",
    }
}

fn permission_name(permission: Permission) -> &'static str {
    match permission {
        Permission::Viewer => "viewer",
        Permission::Editor => "editor",
        Permission::Owner => "owner",
    }
}

fn node_name(node: NodeId) -> String {
    node.to_string()
}

fn node_names(nodes: &[NodeId]) -> Vec<String> {
    nodes.iter().copied().map(node_name).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use bevy_quorum::raft::{LogIndex, Role, Term};

    #[test]
    fn a_picture_is_wanted_until_its_bytes_have_arrived() {
        use bevy_quorum::{playtest::Party, prelude::*};

        #[derive(Serialize, serde::Deserialize, Portable)]
        struct Hang(Blob);

        let mut party = Party::new(1, |app| {
            app.add_plugins((crate::board::BoardPlugin, StatusPlugin))
                .insert_resource(DrawQueue::of_strokes(Vec::new()));
            app.add_command(|hang: In<Decided<Hang>>, mut room: RoomCommands| {
                room.spawn(hang.value.0.clone());
                Ok(())
            });
        });
        let [host, guest] = party.gather();
        let picture = party.room(host).add_blob(vec![7; 300_000], "png").expect("the room is open");
        party.room(host).propose(&Hang(picture)).expect("the room is open");
        let mut counts = Vec::new();
        for _ in 0..300 {
            let line = &party.app(guest).world().resource::<StatusChange>().last;
            counts.extend(line.as_ref().map(|line| (line.blobs.held, line.blobs.wanted)));
            party.run_for(bevy_quorum::playtest::FRAME);
        }
        counts.dedup();
        assert_eq!(counts, [(0, 0), (0, 1), (1, 0)]);
    }

    #[test]
    fn the_released_values_keep_their_names() {
        use crate::board::{
            Kind,
            ShapeKind::{Arrow, Diamond, Ellipse, Frame, Line, Rectangle, Text},
        };
        use RendezvousState::{Blocked, Connected, Connecting, Full, Lost};

        let roles = [Role::Waiting, Role::Follower, Role::Candidate, Role::Leader];
        assert_eq!(roles.map(|role| role.to_string()), ["waiting", "follower", "candidate", "leader"]);
        let states = [Connecting, Connected, Lost(default()), Full(default()), Blocked(default())];
        assert_eq!(states.each_ref().map(rendezvous_name), ["connecting", "connected", "lost", "full", "blocked"]);
        let permissions = [Permission::Viewer, Permission::Editor, Permission::Owner];
        assert_eq!(permissions.map(permission_name), ["viewer", "editor", "owner"]);
        let shapes = [Rectangle, Ellipse, Diamond, Line, Arrow, Text, Frame].map(|shape| Kind::Shape(shape).name());
        assert_eq!(shapes, ["rectangle", "ellipse", "diamond", "line", "arrow", "text", "frame"]);
        assert_eq!([Kind::Stroke, Kind::Picture].map(Kind::name), ["stroke", "picture"]);
    }

    #[test]
    fn each_state_of_saving_has_a_name_and_each_failure_its_cause() {
        let error = bevy_quorum::saved::SavingError::Unreachable;
        for (status, name, has_cause) in [
            (SaveStatus::Checking, "checking", false),
            (SaveStatus::Incomplete, "incomplete", false),
            (SaveStatus::Failed(error), "failed", true),
            (SaveStatus::Unchecked(error), "unchecked", true),
            (SaveStatus::NotDeleted(error), "deleting", true),
        ] {
            let mut line = StatusLine::new(&default(), default(), default());
            line.add_saving(status, default());
            assert_eq!((line.saving, line.saving_problem), (Some(name), has_cause.then(|| error.to_string())));
        }
    }

    #[test]
    fn the_status_line_has_the_documented_fields_in_order() {
        let status = RoomStatus {
            node: Some(NodeId(0xbeef)),
            term: Term(2),
            commit: LogIndex(9),
            applied: LogIndex(8),
            voters: vec![NodeId(1), NodeId(0xbeef)],
            pending: 3,
            permission: Some(Permission::Viewer),
            ..RoomStatus::default()
        };
        let elements = [("ellipse", 1), ("stroke", 5)].into();
        let board = BoardSummary { digest: "ab".into(), elements };
        assert_eq!(
            StatusLine::new(&status, board, Blobs { held: 1, wanted: 2 }).json(),
            concat!(
                r#"{"node":"000000000000beef","role":"waiting","leader":null,"term":2,"commit":9,"applied":8,"#,
                r#""voters":["0000000000000001","000000000000beef"],"learners":[],"peers":[],"#,
                r#""pending":3,"strokes":5,"digest":"ab","relayed":[],"rendezvous":"connecting","#,
                r#""permission":"viewer","blobs":{"held":1,"wanted":2},"#,
                r#""elements":{"ellipse":1,"stroke":5},"routes":{}}"#,
            )
        );
    }
}
