//! Carries out editors' orders. Their steps are in such an order that the host may be killed between any two.

use super::{Catalog, Charge, FileInfo, FileKind, Files, GRACE, PARALLEL_MAX, SavedRoom, Stored};
use crate::{
    feed::record::{Kind, Record},
    saved::{
        FileId, SavingError,
        protocol::{
            BATCH_PARTS_MAX, FILE_BYTES_MAX, FILES_MAX, FORWARD_BYTES_MAX, HEADS_MAX, Inventory, Order, Receipt,
            decode, verify,
        },
    },
};
use bytes::Bytes;
use futures::future::try_join_all;
use std::{collections::BTreeSet, time::Duration};

/// A checked order to save.
struct Upload {
    head: Record,
    inventory: Inventory,
    /// Those that the head lists and the host lacks.
    parts: Vec<Record>,
    replaces: BTreeSet<FileId>,
}

impl<F: Files> SavedRoom<'_, F> {
    pub(super) async fn carry_out(&self, request: Bytes) -> Result<Receipt, SavingError> {
        let record = verify(self.name, request)?;
        if record.kind != Kind::Order {
            return Err(SavingError::Damaged);
        }
        let mut catalog = self.catalog("").await?;
        match decode(record.body())? {
            Order::Save { .. } if catalog.is_locked() => return Err(SavingError::Renewed),
            Order::Save { pass, head, parts, replaces, purges } => {
                let has_pass = |token| pass.is_some_and(|pass| pass.is_for(token, self.name));
                if catalog.len() == 0 && !self.token.is_none_or(has_pass) {
                    return Err(SavingError::NeedsToken);
                }
                let upload = self.check_upload(&catalog, head, parts, replaces)?;
                let receipt = self.save(&mut catalog, upload).await?;
                if purges {
                    self.collect_garbage(&mut catalog, BTreeSet::new(), Duration::ZERO).await?;
                }
                return Ok(receipt);
            }
            Order::Forward { file, lock } => self.forward(catalog, file, lock).await?,
            Order::Clear { keys } => {
                keys.iter().find_map(|key| catalog.get(FileKind::Lock, FileId::of(key))).ok_or(SavingError::Renewed)?;
                self.delete(catalog.take(|kind, _, _| matches!(kind, FileKind::Head | FileKind::Part))).await?;
            }
        }
        Ok(Receipt::default())
    }

    fn check_file(&self, kind: FileKind, file: Bytes) -> Result<Record, SavingError> {
        let record = verify(self.name, file)?;
        // A file can't take the place of another head or forward.
        let has_right_id = kind == FileKind::Part || FileId::of(record.body()) == id_of(&record);
        let bytes_max = if kind == FileKind::Forward { FORWARD_BYTES_MAX } else { FILE_BYTES_MAX };
        let is_valid = has_right_id && kind.holds(record.kind) && record.bytes.len() <= bytes_max;
        if is_valid { Ok(record) } else { Err(SavingError::Damaged) }
    }

    fn check_upload(
        &self,
        catalog: &Catalog,
        head: Bytes,
        files: Vec<Bytes>,
        mut replaces: BTreeSet<FileId>,
    ) -> Result<Upload, SavingError> {
        let head = self.check_file(FileKind::Head, head)?;
        let inventory = Inventory::of(&head)?;
        let mut lacking = &inventory.all().collect() - &catalog.ids(FileKind::Part);
        let mut parts = Vec::new();
        for file in files.into_iter().take(BATCH_PARTS_MAX) {
            parts.extend(Some(self.check_file(FileKind::Part, file)?).filter(|part| lacking.remove(&id_of(part))));
        }
        replaces.remove(&id_of(&head));
        Ok(Upload { head, inventory, parts, replaces })
    }

    async fn save(&self, catalog: &mut Catalog, mut upload: Upload) -> Result<Receipt, SavingError> {
        let own = id_of(&upload.head);
        let mut has_head = false;
        for id in &catalog.ids(FileKind::Head) - &upload.replaces {
            match self.read(FileKind::Head, id).await? {
                Stored::Intact(_) => has_head |= id == own,
                Stored::Damaged | Stored::Missing => _ = upload.replaces.insert(id),
            }
        }
        upload.replaces.insert(own);
        let arriving: BTreeSet<_> = upload.parts.iter().map(id_of).collect();
        let is_complete = upload.inventory.needed.is_subset(&(&catalog.ids(FileKind::Part) | &arriving));
        if (is_complete || !arriving.is_empty()) && self.admit(catalog, &upload).is_err() {
            self.collect_garbage(catalog, upload.inventory.all().collect(), GRACE).await?;
            self.admit(catalog, &upload)?;
        }
        self.store(catalog, FileKind::Part, &upload.parts).await?;
        if is_complete && !has_head {
            self.store(catalog, FileKind::Head, &[upload.head]).await?;
        }
        if is_complete {
            self.delete(
                catalog.take(|kind, id, _| kind == FileKind::Head && id != own && upload.replaces.contains(&id)),
            )
            .await?;
        }
        let missing = &upload.inventory.all().collect() - &catalog.ids(FileKind::Part);
        Ok(Receipt { missing, heads: catalog.ids(FileKind::Head) })
    }

    /// An upload that adds nothing always passes, so a room can be deleted from a full host.
    fn admit(&self, catalog: &Catalog, upload: &Upload) -> Result<(), SavingError> {
        let replaced: Vec<_> = upload.replaces.iter().filter_map(|id| catalog.get(FileKind::Head, *id)).collect();
        let freed: u64 = replaced.iter().map(|file| FileInfo::space(file.bytes)).sum();
        let bytes = upload.parts.iter().map(space_of).sum::<u64>() + space_of(&upload.head).saturating_sub(freed);
        if bytes == 0 {
            return Ok(());
        }
        let has_blobs = upload.parts.iter().any(|part| part.kind == Kind::Blob);
        let bytes_max = if has_blobs { self.bytes_max / 4 * 3 } else { self.bytes_max };
        let fits = catalog.space() + bytes <= bytes_max
            && catalog.len() + upload.parts.len() <= FILES_MAX
            && catalog.count(FileKind::Head) - replaced.len() < HEADS_MAX;
        if fits {
            self.files.charge(Charge { bytes, is_new_room: catalog.len() == 0 })
        } else {
            Err(SavingError::RoomFull)
        }
    }

    /// A removal has to take effect at a full host too, so only a name without files is charged.
    async fn forward(&self, mut catalog: Catalog, file: Bytes, lock: FileId) -> Result<(), SavingError> {
        let forward = self.check_file(FileKind::Forward, file)?;
        match catalog.len() {
            0 if self.token.is_some() => return Err(SavingError::NeedsToken),
            0 => self.files.charge(Charge { bytes: space_of(&forward), is_new_room: true })?,
            _ if catalog.count(FileKind::Forward) >= HEADS_MAX => return Err(SavingError::RoomFull),
            _ => {}
        }
        if !catalog.is_locked() {
            self.files.put(&FileKind::Lock.path(lock), Bytes::new()).await?;
        }
        self.store(&mut catalog, FileKind::Forward, &[forward]).await
    }

    async fn store(&self, catalog: &mut Catalog, kind: FileKind, records: &[Record]) -> Result<(), SavingError> {
        for some in records.chunks(PARALLEL_MAX) {
            try_join_all(some.iter().map(|record| self.put(kind, record))).await?;
        }
        records.iter().for_each(|record| catalog.add(kind, id_of(record), record.bytes.len()));
        Ok(())
    }

    async fn put(&self, kind: FileKind, record: &Record) -> Result<(), SavingError> {
        self.files.put(&kind.path(id_of(record)), record.bytes.clone()).await
    }
}

fn id_of(record: &Record) -> FileId {
    FileId::from_number(record.id)
}

fn space_of(record: &Record) -> u64 {
    FileInfo::space(record.bytes.len() as u64)
}
