//! Simulated disks of the full world: redb writes to them, and a power failure can damage them in every
//! possible way.
//!
//! A disk has the files of one store. The power can be made to fail at any write or sync, before or after it
//! takes effect. All handles from before a power failure return errors.

pub(crate) mod damage;
mod damaged_image;
mod engine;

use std::io;
use std::sync::{Arc, Mutex, MutexGuard};

use redb::{BackendError, StorageBackend};
use reknit::internals::storage::StorageError;
use reknit::internals::storage::engine::{Engine, Place};
use reknit_actor_sim::parts::drive::{DiskCallKind, Drive};
use reknit_actor_sim::parts::file::FileContent;

use crate::scenario::OnCrash;
use damage::{DamagedPage, StoreFile};
pub use engine::SimEngine;
pub use reknit_actor_sim::parts::drive::{DiskFault, SyncCrash};

/// Intended maximum size of a file of the write-ahead log. It holds few turns, so a short run has many flushes.
const LOG_FILE_BYTES_MAX: usize = 16 << 10;

/// One node's disk. Clones refer to the same disk.
#[derive(Clone, Debug)]
pub struct SimDisk(Arc<Mutex<SimDiskState>>);

/// A copy of the durable content of a disk. It can be put on any disk.
#[derive(Clone, Debug, Default)]
pub struct DiskImage {
    /// The store, if it was created completely.
    pub(crate) store: Option<Vec<u8>>,
    /// The files of the write-ahead log.
    pub(crate) log: [Vec<u8>; 2],
}

#[derive(Debug)]
struct SimDiskState {
    drive: Drive,
    store: Option<FileContent>,
    /// The store while it is created.
    temporary: Option<FileContent>,
    /// The file that the store has replaced. It may still be open.
    replaced: Option<FileContent>,
    /// Number of temporary files so far.
    temporaries: u64,
    /// The files of the write-ahead log.
    log: [FileContent; 2],
    /// Number of successful writes to the file of redb.
    store_writes: u64,
    /// Whether a call on the file of redb has failed since the power came on.
    has_store_failed: bool,
    /// The pages that a node reads wrongly, until it overwrites them. An [image](SimDisk::image) lacks this damage.
    damage: Vec<DamagedPage>,
}

impl SimDisk {
    /// The empty disk of the node called `name`, without power.
    pub fn new(seed: u64, name: &str, on_crash: OnCrash) -> SimDisk {
        SimDisk(Arc::new(Mutex::new(SimDiskState {
            drive: Drive::new(seed, name, on_crash == OnCrash::TearUnpersisted),
            store: None,
            temporary: None,
            replaced: None,
            temporaries: 0,
            log: Default::default(),
            store_writes: 0,
            has_store_failed: false,
            damage: Vec::new(),
        })))
    }

    /// Switches the power on.
    pub fn power_on(&self) -> PoweredDisk {
        let mut state = self.state();
        state.has_store_failed = false;
        PoweredDisk { disk: self.clone(), power: state.drive.power_on() }
    }

    /// Lets the power fail. Does nothing if it is off.
    pub fn power_off(&self) {
        self.state().crash();
    }

    /// Ends the process without a power failure. The next one reads writes from the cache that the disk may never get.
    pub(crate) fn end_process(&self) {
        self.state().drive.end_process();
    }

    /// Whether the ordered fault has made a call fail after which the store must be opened again. A lack of space counts
    /// only for the file of redb, which serves nothing after a failed write.
    pub(crate) fn has_failed(&self) -> bool {
        let state = self.state();
        state.drive.has_failed() || state.has_store_failed
    }

    /// Whether the disk has power.
    pub fn is_on(&self) -> bool {
        self.state().drive.is_on
    }

    /// Lets the power fail at the `count`-th sync from now on; 1 is the next one.
    pub fn crash_at_sync(&self, count: u64, when: SyncCrash) {
        self.state().drive.crash_at_sync(count, when);
    }

    /// Lets the power fail at the `count`-th write or sync from now on; 1 is the next one.
    pub fn crash_at_call(&self, count: u64, when: SyncCrash) {
        self.state().drive.crash_at_call(count, when);
    }

    /// Cancels [`SimDisk::crash_at_sync`] and [`SimDisk::fail`].
    pub fn disarm(&self) {
        self.state().drive.disarm();
    }

    /// Starts a fault that lasts until the power fails, or until [`SimDisk::disarm`].
    pub fn fail(&self, fault: DiskFault) {
        self.fail_at_call(1, fault);
    }

    /// Starts a fault at the `count`-th write or sync from now on; 1 is the next one.
    pub fn fail_at_call(&self, count: u64, fault: DiskFault) {
        self.state().drive.fail_at_call(count, fault);
    }

    /// Replaces the damaged pages, and returns those that the disk had.
    pub(crate) fn set_damage(&self, damage: Vec<DamagedPage>) -> Vec<DamagedPage> {
        std::mem::replace(&mut self.state().damage, damage)
    }

    /// Number of writes and syncs so far.
    pub fn calls(&self) -> u64 {
        self.state().drive.calls
    }

    /// Number of syncs so far.
    pub fn syncs(&self) -> u64 {
        self.state().drive.syncs
    }

    /// The content that certainly survives a power failure now.
    pub fn image(&self) -> DiskImage {
        let state = self.state();
        let store = state.store.as_ref().map(|store| store.synced().to_vec());
        DiskImage { store, log: state.log.each_ref().map(|file| file.synced().to_vec()) }
    }

    /// Overwrites the whole disk with `image`. The disk must be off.
    pub fn replace(&self, image: DiskImage) {
        let mut state = self.state();
        assert!(!state.drive.is_on, "the disk of a running node cannot be replaced");
        state.store = image.store.map(FileContent::from);
        (state.temporary, state.replaced) = (None, None);
        state.log = image.log.map(FileContent::from);
    }

    fn state(&self) -> MutexGuard<'_, SimDiskState> {
        self.0.lock().expect("no panic with the lock held")
    }
}

impl DiskImage {
    /// A disk with this file of a store, and without a log.
    pub(crate) fn of_store(store: Vec<u8>) -> DiskImage {
        DiskImage { store: Some(store), ..DiskImage::default() }
    }

    /// The size of the file of the store in bytes.
    pub(crate) fn store_bytes(&self) -> usize {
        self.store.as_ref().map_or(0, Vec::len)
    }

    /// Whether the file of the store has exactly these bytes.
    pub(crate) fn has_store(&self, store: &[u8]) -> bool {
        self.store.as_deref() == Some(store)
    }

    /// Opens a copy of the store as a restart would. Returns `None` if there is no store.
    ///
    /// # Errors
    /// The store cannot be opened.
    pub fn open(&self) -> Result<Option<Engine>, StorageError> {
        if self.store.is_none() {
            return Ok(None);
        }
        let disk = SimDisk::new(0, "copy", OnCrash::LoseUnpersisted);
        disk.replace(self.clone());
        Engine::open_in(&disk.power_on()).map(Some)
    }
}

impl SimDiskState {
    fn crash(&mut self) {
        self.drive.crash([&mut self.store, &mut self.temporary].into_iter().flatten().chain(&mut self.log));
    }
}

/// A handle to a disk that has power. All calls fail after the power has failed once.
#[derive(Clone, Debug)]
pub struct PoweredDisk {
    disk: SimDisk,
    power: u64,
}

impl PoweredDisk {
    fn state(&self) -> io::Result<MutexGuard<'_, SimDiskState>> {
        let state = self.disk.state();
        if state.drive.power == self.power { Ok(state) } else { Err(power_is_off()) }
    }

    /// Applies `change`, at which the power may fail.
    fn call(
        &self,
        kind: DiskCallKind,
        change: impl FnOnce(&mut SimDiskState) -> io::Result<()>,
    ) -> io::Result<()> {
        let mut state = self.state()?;
        let effect = state.drive.count(kind)?;
        if effect.takes_effect {
            change(&mut state)?;
        }
        if effect.power_fails {
            state.crash();
            return Err(power_is_off());
        }
        Ok(())
    }
}

impl Place for PoweredDisk {
    type File = SimFile;

    fn name(&self) -> String {
        format!("the disk of {}", self.disk.state().drive.name)
    }

    fn holds_store(&self) -> io::Result<bool> {
        Ok(self.state()?.store.is_some())
    }

    fn begin(&self) -> io::Result<SimFile> {
        self.call(DiskCallKind::Sync, |state| {
            state.temporaries += 1;
            state.temporary = Some(FileContent::new(state.temporaries));
            Ok(())
        })?;
        Ok(SimFile { disk: self.clone(), name: FileName::Store(self.state()?.temporaries) })
    }

    fn finish(&self) -> io::Result<()> {
        self.call(DiskCallKind::Sync, |state| {
            // The content becomes durable before the file gets its final name.
            let mut file = state.temporary.take().ok_or_else(file_not_found)?;
            file.sync();
            state.replaced = state.store.replace(file);
            Ok(())
        })
    }

    fn is_unfinished(&self) -> bool {
        self.state().is_ok_and(|state| state.temporary.is_some())
    }

    fn abandon(&self) {
        if let Ok(mut state) = self.state() {
            state.temporary = None;
        }
    }

    fn file(&self) -> io::Result<SimFile> {
        let inode = self.state()?.store.as_ref().ok_or_else(file_not_found)?.inode;
        Ok(SimFile { disk: self.clone(), name: FileName::Store(inode) })
    }

    fn log(&self, number: usize) -> io::Result<SimFile> {
        Ok(SimFile { disk: self.clone(), name: FileName::Log(number) })
    }

    fn log_file_bytes_max(&self) -> usize {
        LOG_FILE_BYTES_MAX
    }
}

#[derive(Clone, Copy, Debug)]
enum FileName {
    /// The store, or a file that was or will be the store, by its inode number.
    Store(u64),
    Log(usize),
}

impl FileName {
    fn file(self) -> StoreFile {
        match self {
            FileName::Store(_) => StoreFile::Database,
            FileName::Log(number) => StoreFile::Log(number),
        }
    }
}

/// A file on a disk that has power.
#[derive(Debug)]
pub struct SimFile {
    disk: PoweredDisk,
    name: FileName,
}

impl SimFile {
    /// Like [`PoweredDisk::call`]. Notes a failure of the store's file.
    fn call(
        &self,
        kind: DiskCallKind,
        change: impl FnOnce(&mut SimDiskState) -> io::Result<()>,
    ) -> io::Result<()> {
        let result = self.disk.call(kind, change);
        if let (Err(_), FileName::Store(inode)) = (&result, self.name) {
            let mut state = self.disk.state()?;
            state.has_store_failed |= state.store.as_ref().is_some_and(|store| store.inode == inode);
        }
        result
    }

    fn with_content<T>(&self, action: impl FnOnce(&mut FileContent) -> io::Result<T>) -> io::Result<T> {
        action(self.content(&mut *self.disk.state()?)?)
    }

    fn content<'a>(&self, state: &'a mut SimDiskState) -> io::Result<&'a mut FileContent> {
        match self.name {
            FileName::Store(inode) => {
                let mut files =
                    [&mut state.store, &mut state.temporary, &mut state.replaced].into_iter().flatten();
                files.find(|file| file.inode == inode).ok_or_else(file_not_found)
            }
            FileName::Log(number) => Ok(&mut state.log[number]),
        }
    }
}

impl StorageBackend for SimFile {
    fn len(&self) -> Result<u64, BackendError> {
        Ok(self.with_content(|file| Ok(file.bytes().len() as u64))?)
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
        self.with_content(|file| {
            let start = usize::try_from(offset).map_err(io::Error::other)?;
            let end = start.saturating_add(out.len());
            let bytes = file.bytes().get(start..end).ok_or(io::ErrorKind::UnexpectedEof)?;
            out.copy_from_slice(bytes);
            Ok(())
        })?;
        let state = self.disk.state()?;
        let damage = state.damage.iter().filter(|page| page.file == self.name.file());
        damage.for_each(|page| page.show_in(offset as usize, out));
        Ok(())
    }

    fn set_len(&self, len: u64) -> Result<(), BackendError> {
        let grows = len > self.len()?;
        let len = usize::try_from(len).map_err(io::Error::other)?;
        self.call(DiskCallKind::Resize { grows }, |state| {
            self.content(state)?.set_len(len);
            Ok(())
        })?;
        Ok(())
    }

    fn sync_data(&self) -> Result<(), BackendError> {
        let result = self.call(DiskCallKind::Sync, |state| {
            self.content(state)?.sync();
            Ok(())
        });
        if result.is_err() {
            self.with_content(|file| {
                file.fail_sync();
                Ok(())
            })?;
        }
        Ok(result?)
    }

    fn write(&self, offset: u64, data: &[u8]) -> Result<(), BackendError> {
        let grows = offset + data.len() as u64 > self.len()?;
        let offset = usize::try_from(offset).map_err(io::Error::other)?;
        self.call(DiskCallKind::Write { grows }, |state| {
            self.content(state)?.write(offset, data);
            state.damage.retain(|page| page.file != self.name.file() || !page.overlaps(offset, data.len()));
            state.store_writes += u64::from(matches!(self.name, FileName::Store(_)));
            Ok(())
        })?;
        Ok(())
    }
}

fn power_is_off() -> io::Error {
    io::Error::other("the power is off")
}

fn file_not_found() -> io::Error {
    io::Error::new(io::ErrorKind::NotFound, "the file does not exist")
}

#[cfg(test)]
#[path = "disks_tests.rs"]
mod tests;
