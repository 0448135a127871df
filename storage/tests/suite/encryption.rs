//! Encrypted directories, and the rewrite of their files while they are in use.

use std::{
    cell::RefCell,
    collections::BTreeMap,
    fs,
    path::{Path, PathBuf},
    sync::Arc,
};

use agora_storage::{
    Batch, Disk, DiskCipher, Error, Expect, FileDisk, HashPlace, Keyspace, LogOp, LogStore, MemRows, NewIdentity,
    Opened, Result, RowOptions, Rows, WrappingKey, open, scrub::scrub, twin::copy_dir,
};

const NAME: &[u8] = b"Quixotula";

fn wrapper(number: u8) -> WrappingKey {
    WrappingKey { id: format!("key-{number}"), secret: [number; 32] }
}

struct Node {
    log: Arc<LogStore>,
    rows: Arc<dyn Rows>,
    disk: FileDisk,
}

impl Node {
    fn open(dir: &Path, key: u8) -> Result<Self> {
        let disk = FileDisk::new(dir, RowOptions { overlay_ms: 1, ..RowOptions::default() })?;
        disk.keys().unlock(&[wrapper(key)])?;

        let expect = Expect { cluster: "shop".to_owned(), node: 1, nonce: 1, feature_level: 9 };
        let Opened::Ready { log, rows, identity } = open(&disk, &expect, Some(NewIdentity { lineage: 1 }))? else {
            panic!("the rows are lost");
        };
        assert_eq!(identity.generation, 1, "the rows were discarded");
        Ok(Self { log, rows, disk })
    }

    fn protect(&self, keys: &[u8], cipher: DiskCipher) {
        self.disk.keys().protect(&Vec::from_iter(keys.iter().copied().map(wrapper)), cipher).unwrap();
    }

    /// Writes a log entry, and replaces the only row.
    fn write(&self, value: &'static [u8]) {
        let first = self.rows.applied() + 1;
        self.log.write(vec![LogOp::Append { first, entries: vec![value.into()] }]).unwrap();

        let mut batch = Batch::new(first);
        match self.read() {
            Some(old) => batch.replace(Keyspace::Entity, b"buyer", &old, value),
            None => batch.insert(Keyspace::Entity, b"buyer", value),
        }
        self.rows.commit(batch).unwrap();
        self.rows.sync().unwrap();
    }

    fn read(&self) -> Option<Vec<u8>> {
        self.rows.get(Keyspace::Entity, b"buyer").unwrap()
    }

    fn rewrite(&self) {
        self.rows.rewrite(&|_| Ok(())).unwrap();
        let index = self.log.last_through(self.log.end_segment()).unwrap();
        self.log.write(vec![LogOp::PurgeTo { index, mark: Vec::new() }]).unwrap();
        self.disk.rewrite_log(&self.log).unwrap();
    }
}

/// Omits the empty end of journals. These tests write too little for anything to be compressed.
fn files(path: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    if let Ok(entries) = fs::read_dir(path) {
        return entries.flat_map(|entry| files(&entry.unwrap().path())).collect();
    }
    let mut bytes = fs::read(path).unwrap_or_default();
    bytes.truncate(4 << 20);
    [(path.to_owned(), bytes)].into()
}

fn files_with_name(dir: &Path) -> usize {
    files(dir).values().filter(|bytes| bytes.windows(NAME.len()).any(|part| part == NAME)).count()
}

/// tikv/tikv#9701: a store with plain and encrypted files did not open.
#[test]
fn a_plain_node_is_encrypted_and_restarts_after_each_step() {
    for cipher in [DiskCipher::AesGcm, DiskCipher::Sm4Gcm] {
        let dir = tempfile::tempdir().unwrap();
        let node = || Node::open(dir.path(), 1).unwrap();
        node().write(NAME);
        assert_eq!(files_with_name(dir.path()), 2);

        node().protect(&[1], cipher);
        node().write(NAME);
        assert_eq!(node().log.read(1..3, 100).unwrap(), [(1, NAME.into()), (2, NAME.into())]);

        node().rewrite();
        node().write(NAME);
        assert_eq!(files_with_name(dir.path()), 0);
        assert_eq!(node().read().unwrap(), NAME);
    }
}

/// ArcadeData/arcadedb#4137: a lookup by hash found nothing once the data was encrypted. rails/rails#52872,
/// paragonie/ciphersweet#84, ankane/blind_index#36: the key of such lookups could not be changed.
#[test]
fn the_hashes_in_an_encrypted_nodes_keys_leave_its_files_with_a_rewrite() {
    let dir = tempfile::tempdir().unwrap();
    let node = || Node::open(dir.path(), 1).unwrap();
    let rewrite_rows = |node: &Node| node.rows.rewrite(&|_| Ok(())).unwrap();
    let key = [b"claim:", NAME].concat();
    let long_value = vec![7; 5_000];
    node().protect(&[1], DiskCipher::AesGcm);
    let earlier = node();
    earlier.write(b"first");
    rewrite_rows(&earlier);
    earlier.log.write(vec![LogOp::Append { first: 2, entries: vec![b"second".as_slice().into()] }]).unwrap();
    let mut batch = Batch::new(2);
    batch.insert(Keyspace::Entity, &key, &long_value);
    earlier.rows.commit(batch).unwrap();
    earlier.rows.sync().unwrap();
    assert_eq!(files_with_name(dir.path()), 1);

    let place = HashPlace { keyspace: Keyspace::Entity, prefix: b"claim".to_vec(), hash_bytes: 1 + NAME.len() };
    earlier.disk.keys().encrypt_hashes(vec![place]);
    earlier.protect(&[1], DiskCipher::AesGcm);
    assert_ne!(earlier.rows.key_id(), earlier.disk.keys().current_id());
    drop(earlier);
    rewrite_rows(&node());
    assert_eq!(files_with_name(dir.path()), 0);

    node().protect(&[2, 1], DiskCipher::Sm4Gcm);
    rewrite_rows(&node());
    assert_eq!(files_with_name(dir.path()), 0);
    assert_eq!(node().rows.get(Keyspace::Entity, &key).unwrap(), Some(long_value));
}

/// weaviate/weaviate#1814, scylladb/scylladb#8374, spacejam/sled#1512: removed values stayed in files.
/// isar/isar#1043, rethinkdb/rethinkdb#6947: and in their free pages.
#[test]
fn a_removed_value_leaves_the_files_of_an_idle_node() {
    let dir = tempfile::tempdir().unwrap();
    let node = Node::open(dir.path(), 1).unwrap();
    node.log.write(vec![LogOp::Vote(vec![7])]).unwrap();
    node.write(NAME);
    node.log.use_segments();
    node.write(NAME);
    node.write(b"(erased)");
    assert_eq!(files_with_name(dir.path()), 3);

    node.rewrite();
    assert_eq!(files_with_name(dir.path()), 0);

    node.write(b"later");
    drop(node);
    let node = Node::open(dir.path(), 1).unwrap();
    assert_eq!(node.log.vote().unwrap().unwrap(), [7]);
    assert_eq!(node.log.bounds().unwrap().last, Some(4));
}

/// isar/hive#577, h2database/h2database#1003: a wrong key destroyed the data. tursodatabase/turso#2703: it
/// caused a panic.
#[test]
fn a_wrong_or_missing_key_is_named_and_discards_nothing() {
    let dir = tempfile::tempdir().unwrap();
    let node = Node::open(dir.path(), 1).unwrap();
    node.protect(&[1], DiskCipher::AesGcm);
    node.write(NAME);
    node.rewrite();
    drop(node);
    let refusal = |key| Node::open(dir.path(), key).err().unwrap().to_string();

    let before = files(dir.path());
    assert!(refusal(2).contains("under peer key key-1"));
    let locked = FileDisk::new(dir.path(), RowOptions::default()).unwrap().keys();
    assert!(locked.protect(&[wrapper(2)], DiskCipher::AesGcm).is_err());
    assert!(files(dir.path()) == before);

    let path = dir.path().join("log.keys");
    fs::write(&path, &before[&path][1..]).unwrap();
    assert!(refusal(1).contains("is unreadable"));
    fs::remove_file(&path).unwrap();
    assert!(refusal(1).contains("its key is missing"));

    fs::write(&path, &before[&path]).unwrap();
    assert_eq!(Node::open(dir.path(), 1).unwrap().read().unwrap(), NAME);
}

/// cockroachdb/cockroach#79066: data keys no longer changed after a restart. gagan114662/openbot#8: a new
/// key was used before it was stored.
#[test]
fn either_key_unlocks_during_a_change_and_the_old_one_knows_no_later_data_key() {
    let dir = tempfile::tempdir().unwrap();
    let node = |key| Node::open(dir.path(), key).unwrap();
    node(1).protect(&[1], DiskCipher::AesGcm);
    node(1).write(NAME);
    let first = node(1).disk.keys().current_id();

    node(1).protect(&[1, 2], DiskCipher::AesGcm);
    assert_eq!([1, 2].map(|key| node(key).disk.keys().current_id()), [first; 2]);

    let keys = node(2).disk.keys();
    let obstacle = dir.path().join("log.keys.new");
    fs::create_dir(&obstacle).unwrap();
    assert!(keys.protect(&[wrapper(2)], DiskCipher::AesGcm).is_err() && keys.current_id() == first);
    fs::remove_dir(obstacle).unwrap();

    node(2).protect(&[2], DiskCipher::AesGcm);
    assert!(Node::open(dir.path(), 1).is_err());
    assert_ne!(node(2).disk.keys().current_id(), first);
    assert_eq!(node(2).log.read(1..2, 100).unwrap()[0].1, NAME);
}

#[test]
fn a_rewrite_compresses_the_rows_that_it_encrypts() {
    let dir = tempfile::tempdir().unwrap();
    let node = Node::open(dir.path(), 1).unwrap();
    let mut batch = Batch::new(1);
    for key in 0..200_u8 {
        batch.insert(Keyspace::Feed, [key], vec![key; 2_000]);
    }
    node.rows.commit(batch).unwrap();

    node.protect(&[1], DiskCipher::AesGcm);
    node.rows.rewrite(&|_| Ok(())).unwrap();

    let bytes = node.rows.stats().memtable_bytes;
    assert!(bytes < 100_000, "{bytes} bytes");
    assert_eq!(node.rows.get(Keyspace::Feed, &[7]).unwrap().unwrap(), [7; 2_000]);
}

/// Inserts, resizes and removes rows all over both stores. Buckets come and go.
fn churn(rows: &dyn Rows, model: &MemRows) {
    let index = rows.applied() + 1;
    let bucket = index as u32 / 4;
    let mut batch = Batch::new(index);
    if index.is_multiple_of(4) && bucket >= 2 {
        batch.drop_bucket(bucket - 2, 0);
    }

    for keyspace in [Keyspace::Entity, Keyspace::Index, Keyspace::Feed, Keyspace::Outcomes(bucket)] {
        for step in 0..40 {
            let key = ((index * 31 + step * 5) % 211).to_be_bytes();
            let value = vec![step as u8; [0, 1, 300, 2_047, 2_048, 4_092, 9_000][(index + step) as usize % 7]];
            match model.get(keyspace, &key).unwrap() {
                Some(old) if step % 3 == 0 => batch.remove(keyspace, key, &old),
                Some(old) => batch.replace(keyspace, key, &old, value),
                None => batch.insert(keyspace, key, value),
            }
        }
    }
    model.commit(batch.clone()).unwrap();
    rows.commit(batch).unwrap();
}

#[track_caller]
fn assert_equal(rows: &dyn Rows, model: &MemRows) {
    assert_eq!(scrub(&*rows.view().unwrap()).unwrap(), scrub(&*model.view().unwrap()).unwrap());
}

#[test]
fn a_rewrite_misses_no_commit_whether_it_fails_or_succeeds() {
    let dir = tempfile::tempdir().unwrap();
    let node = Node::open(dir.path(), 1).unwrap();
    let model = MemRows::new();
    (0..10).for_each(|_| churn(&*node.rows, &model));

    for (percent_max, cipher) in [(0, DiskCipher::AesGcm), (100, DiskCipher::AesGcm), (100, DiskCipher::Sm4Gcm)] {
        node.protect(&[1], cipher);
        let rewritten = node.rows.rewrite(&|percent| {
            churn(&*node.rows, &model);
            node.rows.sync()?;
            // This one is flushed while the rewrite continues.
            churn(&*node.rows, &model);
            if percent < percent_max { Ok(()) } else { Err(Error::Closed("the test")) }
        });

        assert_eq!(rewritten.is_ok(), percent_max == 100, "{rewritten:?}");
        assert_eq!(rewritten.is_ok(), node.rows.key_id() == node.disk.keys().current_id());
        assert_equal(&*node.rows, &model);
    }

    node.rows.sync().unwrap();
    drop(node);
    assert_equal(&*Node::open(dir.path(), 1).unwrap().rows, &model);
}

#[test]
fn a_crash_before_or_after_the_switch_leaves_one_whole_store() {
    let root = tempfile::tempdir().unwrap();
    let [dir, before, after] = ["running", "before", "after"].map(|name| root.path().join(name));
    let node = Node::open(&dir, 1).unwrap();
    node.write(NAME);
    node.protect(&[1], DiskCipher::AesGcm);

    let reader = RefCell::new(node.rows.view().ok());
    let crash = |_| {
        if !before.exists() {
            copy_dir(&dir, &before)?;
        }
        if let Some(old) = reader.borrow_mut().take_if(|_| node.rows.key_id().is_some()) {
            node.write(b"later");
            copy_dir(&dir, &after)?;
            assert_eq!(old.get(Keyspace::Entity, b"buyer")?.unwrap(), NAME);
        }
        Ok(())
    };
    node.rows.rewrite(&crash).unwrap();

    for (image, value, unused) in [(&before, NAME, "rows-1.1"), (&after, &b"later"[..], "rows-1")] {
        assert!(image.join(unused).exists());
        assert_eq!(Node::open(image, 1).unwrap().read().unwrap(), value);
        assert!(!image.join(unused).exists());
    }
}
