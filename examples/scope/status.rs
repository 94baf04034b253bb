//! What the scope shows, as JSON for scripts and tests.

use crate::{
    model::{NodeView, Session},
    platform,
    ui::View,
};
use bevy::prelude::*;
use serde_json::json;

pub fn report(session: Res<Session>, view: Res<View>, mut last: Local<String>) {
    let frame = session.frame();
    let node = |node: &NodeView| {
        let log: Vec<String> = node.log.iter().map(|cell| format!("{}:{}", cell.term, cell.label)).collect();
        let NodeView { term, commit, snapshot, voters, .. } = node;
        json!({ "role": node.title(), "term": term.in_branch(), "commit": commit, "snapshot": snapshot, "voters": voters, "log": log })
    };
    let status = json!({
        "step": session.step,
        "is_playing": session.is_playing(),
        "sentence": frame.sentence,
        "story": session.chapter().map(|(_, text)| text),
        "bug": session.bug.map(|bug| bug.name()),
        "verdict": session.verdict(),
        "notice": session.notice,
        "nodes": frame.nodes.iter().map(node).collect::<Vec<_>>(),
        "clicks": view.clicks,
        "targets": view.targets,
    });
    if last.as_str() != status.to_string().as_str() {
        *last = status.to_string();
        platform::report(&last);
    }
}
