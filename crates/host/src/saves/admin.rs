//! Lets the operator find, measure and remove one room.
//!
//! These routes exist only at the admin address. They also need a token, because that address may be open to a monitoring service.

use super::{RoomFiles, Saves, monitor::Deletion};
use crate::Failure;
use axum::{
    Json, Router,
    extract::{Path, Request, State},
    http::{StatusCode, header},
    middleware::{self, Next},
    response::{IntoResponse, Response},
    routing::{delete, get, post},
};
use bevy_quorum::{
    feed::FeedName,
    saved::{
        SavingError,
        hosting::{FileInfo, Files, name_of},
    },
    wire::Invitation,
};
use serde::Serialize;
use sha1::{Digest, Sha1};
use std::sync::Arc;

/// The beginnings of the paths of a room's markers.
const LOCK: &str = "index/lock-";
const REMOVAL: &str = "index/removed-";

type Answer = Result<Json<Measurement>, (StatusCode, &'static str)>;

#[derive(Serialize)]
struct Measurement {
    files: usize,
    /// What counts for the quotas.
    bytes: u64,
    /// `None` if the room has no files.
    idle_seconds: Option<u64>,
    /// Whether the room has got new links, and with them another name.
    is_renewed: bool,
    is_removed: bool,
}

#[derive(Clone, Copy)]
enum Action {
    Measure,
    Remove,
    Allow,
}

/// Returns the name under which a host saves the room of a link. Any link to the room will do, also one for viewing.
///
/// # Errors
/// Returns an error if the text is no link.
pub fn name_of_link(link: &str) -> Result<FeedName, Failure> {
    let invitation = link.trim().parse::<Invitation>();
    invitation.map(|it| name_of(&it)).map_err(|error| Failure::Usage(format!("can't read the link: {error}")))
}

impl Saves {
    pub(crate) fn has_admin_token(&self) -> bool {
        self.admin_token.is_some()
    }

    pub(crate) fn admin_routes<S>(self: &Arc<Self>) -> Router<S> {
        let act = |action| move |State(saves), Path(name)| act(saves, name, action);
        Router::new()
            .route("/saves/recount", post(recount))
            .route("/saves/{name}", get(act(Action::Measure)).delete(act(Action::Remove)))
            .route("/saves/{name}/removal", delete(act(Action::Allow)))
            .route_layer(middleware::from_fn_with_state(self.clone(), check_token))
            .with_state(self.clone())
    }

    async fn act(&self, name: FeedName, action: Action) -> Result<Measurement, SavingError> {
        let _turn = self.turn(name).await;
        let files = &RoomFiles::new(self, name, None);
        let listed = files.list("").await?;
        match action {
            Action::Measure => return Ok(Measurement::of(&listed)),
            Action::Remove => {
                self.room(files).remove().await?;
                self.monitor.deleted(name, Measurement::of(&listed).bytes, Deletion::Removed);
            }
            Action::Allow => {
                for marker in listed.iter().filter(|file| file.path.starts_with(REMOVAL)) {
                    files.delete(marker).await?;
                    tracing::info!("the operator has allowed the removed room {name} again");
                }
            }
        }
        // Another host may have made the same change already.
        self.summaries.forget(name);
        Ok(Measurement::of(&files.list("").await?))
    }
}

impl Measurement {
    fn of(files: &[FileInfo]) -> Self {
        Self {
            files: files.len(),
            bytes: files.iter().map(|file| FileInfo::space(file.bytes)).sum(),
            idle_seconds: files.iter().map(|file| file.age.as_secs()).min(),
            is_renewed: files.iter().any(|file| file.path.starts_with(LOCK)),
            is_removed: files.iter().any(|file| file.path.starts_with(REMOVAL)),
        }
    }
}

async fn check_token(State(saves): State<Arc<Saves>>, request: Request, next: Next) -> Response {
    let Some(token) = &saves.admin_token else {
        return (StatusCode::FORBIDDEN, "start the host with --saves-admin-token-file\n").into_response();
    };
    let header = request.headers().get(header::AUTHORIZATION);
    let given = header.and_then(|value| value.as_bytes().strip_prefix(b"Bearer "));
    // The time that comparing hashes takes says nothing about the token.
    if given.is_some_and(|given| Sha1::digest(given) == Sha1::digest(token.trim())) {
        next.run(request).await
    } else {
        let advice = "send the header `Authorization: Bearer TOKEN`\n";
        (StatusCode::UNAUTHORIZED, [(header::WWW_AUTHENTICATE, "Bearer")], advice).into_response()
    }
}

async fn act(saves: Arc<Saves>, name: String, action: Action) -> Answer {
    let name = FeedName::from_hex(&name)
        .ok_or((StatusCode::BAD_REQUEST, "that is no room's name; `host --room-name` finds it from a link\n"))?;
    // The task goes on if the operator's connection ends.
    match tokio::spawn(async move { saves.act(name, action).await }).await {
        Ok(Ok(measurement)) => Ok(Json(measurement)),
        _ => Err((StatusCode::INTERNAL_SERVER_ERROR, "the storage has failed; see the log, and try again\n")),
    }
}

async fn recount(State(saves): State<Arc<Saves>>) -> StatusCode {
    saves.summaries.forget_all();
    saves.wants_sweep.notify_one();
    StatusCode::ACCEPTED
}
