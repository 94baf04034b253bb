//! Answers programs that speak the protocol's first version. Their orders have no tickets, and their errors are HTTP statuses.

use super::{FileKind, Files, INDEX_FOLDER, Reply, Route, SavedRoom};
use crate::saved::{
    FileId, SavingError,
    protocol::{FIRST_GREETING, FORWARDS_MAX, PAGE_HEADS_MAX, encode},
};
use bytes::Bytes;
use serde::Serialize;

/// How often the heads are listed again if a save replaces one before it is read.
const LISTINGS_MAX: usize = 4;

/// The answer to [`Route::Heads`].
#[derive(Serialize)]
struct Index {
    files: Vec<Bytes>,
    /// Whether the host has left out a damaged file.
    has_damage: bool,
    is_locked: bool,
}

impl<F: Files> SavedRoom<'_, F> {
    pub(super) async fn reply_in_first_version(&self, route: Route, body: Bytes) -> Reply {
        let answer = match route {
            Route::Heads => self.index().await.map(|index| encode(&index)),
            Route::Parts => self.parts(&body).await.map(|files| encode(&files)),
            Route::Order => self.order_without_ticket(body).await,
            Route::Watch => Err(SavingError::BadRequest),
        };
        match answer {
            Ok(answer) => Reply { status: 200, body: [FIRST_GREETING, &answer].concat().into(), error: None },
            Err(error) => Reply::refusal(&[], error),
        }
    }

    async fn order_without_ticket(&self, request: Bytes) -> Result<Vec<u8>, SavingError> {
        let order = self.check_order(request)?;
        // Otherwise, an order with a ticket could be replayed without its greeting.
        if order.id != 0 {
            return Err(SavingError::BadRequest);
        }
        let (receipt, _) = self.carry_out(&order).await?;
        Ok(encode(&receipt))
    }

    /// Such a program takes only one page of heads. It gets the others once it has replaced these.
    async fn index(&self) -> Result<Index, SavingError> {
        for _ in 0..LISTINGS_MAX {
            let catalog = self.catalog(INDEX_FOLDER).await?;
            self.note_visit(&catalog).await;
            let mut heads = Vec::from_iter(catalog.files(FileKind::Head));
            heads.sort_by_key(|(_, file)| file.age);
            let heads: Vec<FileId> = heads.into_iter().take(PAGE_HEADS_MAX).map(|(id, _)| id).collect();
            let forwards: Vec<FileId> = catalog.ids(FileKind::Forward).into_iter().take(FORWARDS_MAX).collect();
            let count = heads.len() + forwards.len();
            let mut files = self.read_all(FileKind::Head, heads).await?;
            files.extend(self.read_all(FileKind::Forward, forwards).await?);
            if files.len() == count {
                let files: Vec<Bytes> =
                    files.into_iter().map(|(_, file)| file).filter(|file| !file.is_empty()).collect();
                return Ok(Index { has_damage: files.len() < count, files, is_locked: catalog.is_locked() });
            }
        }
        Err(SavingError::Unreachable)
    }
}
