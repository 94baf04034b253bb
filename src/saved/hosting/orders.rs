//! Carries out editors' orders. Their steps are in such an order that the host may be killed between any two.

use super::{
    Catalog, Charge, FileInfo, FileKind, Files, GRACE, PARALLEL_MAX, SavedRoom, Stored, decode_request, tickets,
};
use crate::{
    feed::record::{Kind, Record},
    saved::{
        FileId, SavingError,
        protocol::{
            BATCH_PARTS_MAX, FILE_BYTES_MAX, FILES_MAX, FORWARD_BYTES_MAX, FORWARDS_MAX, HEADS_MAX, Inventory, Order,
            Outcome, PAGE_HEADS_MAX, Receipt, Summary,
        },
    },
};
use bytes::Bytes;
use futures::future::try_join_all;
use std::{collections::BTreeSet, time::Duration};

/// A room that is being saved loses its garbage when that takes more space than its world and than this, or has this many files. A
/// bucket lists only a thousand files in one request.
const GARBAGE_BYTES_MIN: u64 = 128 * 1024;
const GARBAGE_FILES_MAX: usize = 400;

/// A checked order to save.
struct Upload {
    head: Record,
    inventory: Inventory,
    /// Those that the head lists and the host lacks.
    parts: Vec<Record>,
    replaces: BTreeSet<FileId>,
    /// Whether saving was turned off.
    purges: bool,
}

impl<F: Files> SavedRoom<'_, F> {
    pub(super) async fn order(&self, request: Bytes) -> Result<Outcome<(Receipt, Summary)>, SavingError> {
        // Only an editor of the room can sign an order.
        let order = Record::verify(self.name, request).filter(|record| record.kind == Kind::Order);
        let order = order.ok_or(SavingError::BadRequest)?;
        if !tickets::redeem(order.id, self.name) {
            return Ok(Outcome::StaleTicket);
        }
        self.carry_out(&order).await.map(Outcome::Done)
    }

    async fn carry_out(&self, order: &Record) -> Result<(Receipt, Summary), SavingError> {
        let order = decode_request(order.body())?;
        let mut catalog = self.catalog("").await?;
        let mut receipt = Receipt::default();
        match order {
            _ if catalog.is_removed() => return Err(SavingError::Removed),
            Order::Save { .. } if catalog.is_locked() => return Err(SavingError::Renewed),
            Order::Save { pass, head, parts, replaces, purges } => {
                let has_pass = |token| pass.is_some_and(|pass| pass.is_for(token, self.name));
                if catalog.len() == 0 && !self.token.is_none_or(has_pass) {
                    return Err(SavingError::NeedsToken);
                }
                let upload = self.check_upload(&catalog, head, parts, replaces, purges)?;
                receipt = self.save(&mut catalog, upload).await?;
            }
            Order::Forward { file, lock } => {
                let forward = self.check_file(FileKind::Forward, file)?;
                self.lock(&mut catalog, lock, &[forward]).await?;
            }
            Order::Lock { lock } => self.lock(&mut catalog, lock, &[]).await?,
            Order::Clear { keys } => {
                keys.iter().find_map(|key| catalog.get(FileKind::Lock, FileId::of(key))).ok_or(SavingError::Renewed)?;
                self.delete(catalog.take(|kind, _, _| matches!(kind, FileKind::Head | FileKind::Part))).await?;
            }
        }
        let summary = catalog.summary();
        self.files.remember(Some(summary));
        Ok((receipt, summary))
    }

    fn check_file(&self, kind: FileKind, file: Bytes) -> Result<Record, SavingError> {
        let record = Record::verify(self.name, file).ok_or(SavingError::BadRequest)?;
        // A file can't take the place of another head or forward.
        let has_right_id = kind == FileKind::Part || FileId::of(record.body()) == id_of(&record);
        let bytes_max = if kind == FileKind::Forward { FORWARD_BYTES_MAX } else { FILE_BYTES_MAX };
        let is_valid = has_right_id && kind.holds(record.kind) && record.bytes.len() <= bytes_max;
        if is_valid { Ok(record) } else { Err(SavingError::BadRequest) }
    }

    fn check_upload(
        &self,
        catalog: &Catalog,
        head: Bytes,
        files: Vec<Bytes>,
        mut replaces: BTreeSet<FileId>,
        purges: bool,
    ) -> Result<Upload, SavingError> {
        let head = self.check_file(FileKind::Head, head)?;
        let inventory = Inventory::of(&head)?;
        let mut lacking = &inventory.all().collect() - &catalog.ids(FileKind::Part);
        let mut parts = Vec::new();
        for file in files.into_iter().take(BATCH_PARTS_MAX) {
            parts.extend(Some(self.check_file(FileKind::Part, file)?).filter(|part| lacking.remove(&id_of(part))));
        }
        replaces.remove(&id_of(&head));
        Ok(Upload { head, inventory, parts, replaces, purges })
    }

    async fn save(&self, catalog: &mut Catalog, mut upload: Upload) -> Result<Receipt, SavingError> {
        let own = id_of(&upload.head);
        let mut has_head = false;
        let mut staying = Vec::from_iter(&catalog.ids(FileKind::Head) - &upload.replaces);
        staying.sort_by_key(|id| *id != own);
        for id in staying.into_iter().take(PAGE_HEADS_MAX) {
            match self.read(FileKind::Head, id).await? {
                Stored::Intact(_) => has_head |= id == own,
                Stored::Damaged | Stored::Missing => _ = upload.replaces.insert(id),
            }
        }
        upload.replaces.insert(own);
        let arriving: BTreeSet<_> = upload.parts.iter().map(id_of).collect();
        let is_complete = upload.inventory.needed.is_subset(&(&catalog.ids(FileKind::Part) | &arriving));
        if is_complete || !arriving.is_empty() {
            self.make_room(catalog, &upload).await?;
        }
        self.store(catalog, FileKind::Part, &upload.parts).await?;
        if is_complete && !has_head {
            let head = std::slice::from_ref(&upload.head);
            match self.store(catalog, FileKind::Head, head).await {
                // The disk may be too full even for the head that says that saving is off.
                Err(SavingError::Storage) if upload.purges => {
                    self.delete_replaced(catalog, &upload).await?;
                    self.store(catalog, FileKind::Head, head).await?;
                }
                result => result?,
            }
        }
        if is_complete {
            self.delete_replaced(catalog, &upload).await?;
        }
        let missing = &upload.inventory.all().collect() - &catalog.ids(FileKind::Part);
        Ok(Receipt { missing, heads: catalog.ids(FileKind::Head) })
    }

    async fn delete_replaced(&self, catalog: &mut Catalog, upload: &Upload) -> Result<(), SavingError> {
        let is_replaced = |id: FileId| id != id_of(&upload.head) && upload.replaces.contains(&id);
        self.delete(catalog.take(|kind, id, _| kind == FileKind::Head && is_replaced(id))).await?;
        if upload.purges {
            self.collect_garbage(catalog, BTreeSet::new(), Duration::ZERO).await?;
        }
        Ok(())
    }

    /// Deletes garbage if that is needed or worth its requests, and counts the upload. The heads that it replaces keep their parts
    /// for now, because somebody may be downloading them.
    async fn make_room(&self, catalog: &mut Catalog, upload: &Upload) -> Result<(), SavingError> {
        let is_admitted = self.admit(catalog, upload, &BTreeSet::new()).is_ok();
        if !is_admitted || has_much_garbage(catalog, upload) {
            self.collect_garbage(catalog, upload.inventory.all().collect(), GRACE).await?;
        }
        if is_admitted {
            return Ok(());
        }
        match self.admit(catalog, upload, &BTreeSet::new()) {
            // Restored backups can fill a room with old worlds, which only a save can replace.
            Err(SavingError::RoomFull) if catalog.count(FileKind::Head) > 1 => {
                self.admit(catalog, upload, &self.parts_of_replaced(catalog, upload).await?)
            }
            result => result,
        }
    }

    /// Returns the parts that become garbage with this upload.
    async fn parts_of_replaced(&self, catalog: &Catalog, upload: &Upload) -> Result<BTreeSet<FileId>, SavingError> {
        let mut replaced = BTreeSet::new();
        let mut staying: BTreeSet<FileId> = upload.inventory.all().collect();
        for id in catalog.ids(FileKind::Head) {
            if let Stored::Intact(head) = self.read(FileKind::Head, id).await? {
                let parts = if upload.replaces.contains(&id) { &mut replaced } else { &mut staying };
                parts.extend(Inventory::of(&head)?.all());
            }
        }
        Ok(&replaced - &staying)
    }

    /// An upload that adds nothing always passes, so a room can be deleted from a full host. The `leaving` parts don't count.
    fn admit(&self, catalog: &Catalog, upload: &Upload, leaving: &BTreeSet<FileId>) -> Result<(), SavingError> {
        let space_in = |kind: FileKind, ids: &BTreeSet<FileId>| -> Vec<u64> {
            ids.iter().filter_map(|id| catalog.get(kind, *id)).map(|file| FileInfo::space(file.bytes)).collect()
        };
        let replaced = space_in(FileKind::Head, &upload.replaces);
        let leaving = space_in(FileKind::Part, leaving);
        let growth = space_of(&upload.head).saturating_sub(replaced.iter().sum());
        let bytes = upload.parts.iter().map(space_of).sum::<u64>() + growth;
        let has_blobs = upload.parts.iter().any(|part| part.kind == Kind::Blob);
        let bytes_max = if has_blobs { self.bytes_max / 4 * 3 } else { self.bytes_max };
        let fits = catalog.space() - leaving.iter().sum::<u64>() + bytes <= bytes_max
            && catalog.len() - leaving.len() + upload.parts.len() <= FILES_MAX;
        if bytes == 0 {
            Ok(())
        } else if !fits {
            Err(SavingError::RoomFull)
        } else if replaced.is_empty() && catalog.count(FileKind::Head) >= HEADS_MAX {
            Err(SavingError::Busy)
        } else {
            self.files.charge(Charge { bytes, is_new_room: catalog.len() == 0 })
        }
    }

    /// A removal has to take effect at a full host too, so only a name without files is charged.
    async fn lock(&self, catalog: &mut Catalog, lock: FileId, forwards: &[Record]) -> Result<(), SavingError> {
        match catalog.len() {
            0 if self.token.is_some() => return Err(SavingError::NeedsToken),
            0 => self.files.charge(Charge { bytes: forwards.iter().map(space_of).sum(), is_new_room: true })?,
            _ if catalog.count(FileKind::Forward) + forwards.len() > FORWARDS_MAX => return Err(SavingError::RoomFull),
            _ => {}
        }
        if !catalog.is_locked() {
            self.put(FileKind::Lock, lock, Bytes::new()).await?;
            catalog.add(FileKind::Lock, lock, 0);
        }
        self.store(catalog, FileKind::Forward, forwards).await
    }

    async fn store(&self, catalog: &mut Catalog, kind: FileKind, records: &[Record]) -> Result<(), SavingError> {
        for some in records.chunks(PARALLEL_MAX) {
            try_join_all(some.iter().map(|record| self.put(kind, id_of(record), record.bytes.clone()))).await?;
        }
        records.iter().for_each(|record| catalog.add(kind, id_of(record), record.bytes.len()));
        Ok(())
    }
}

/// Without reading other heads, this can tell only if the upload replaces them all.
fn has_much_garbage(catalog: &Catalog, upload: &Upload) -> bool {
    let needed: BTreeSet<FileId> = upload.inventory.all().collect();
    let old = catalog.files(FileKind::Part).filter(|(id, file)| !needed.contains(id) && file.age >= GRACE);
    let spaces: Vec<u64> = old.map(|(_, file)| FileInfo::space(file.bytes)).collect();
    let space: u64 = spaces.iter().sum();
    let is_much = spaces.len() >= GARBAGE_FILES_MAX || space > (catalog.space() - space).max(GARBAGE_BYTES_MIN);
    is_much && catalog.ids(FileKind::Head).is_subset(&upload.replaces)
}

fn id_of(record: &Record) -> FileId {
    FileId::from_number(record.id)
}

fn space_of(record: &Record) -> u64 {
    FileInfo::space(record.bytes.len() as u64)
}
