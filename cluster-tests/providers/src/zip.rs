//! Writes ZIP archives as Alipay does: names and contents in GBK.

use encoding_rs::GBK;

/// Returns an uncompressed archive of files, given by name and content.
pub fn gbk_archive(files: &[(String, String)]) -> Vec<u8> {
    let short = |number: usize| u16::try_from(number).expect("a small archive").to_le_bytes();
    let long = |number: usize| u32::try_from(number).expect("a small archive").to_le_bytes();
    let (mut entries, mut directory) = (Vec::new(), Vec::new());
    for (name, content) in files {
        let (name, content) = (GBK.encode(name).0, GBK.encode(content).0);
        let (checksum, size) = (crc32fast::hash(&content).to_le_bytes(), long(content.len()));
        // Version 2.0, no flags, no compression, midnight of 1 January 1980.
        let fixed: &[u8] = &[20, 0, 0, 0, 0, 0, 0, 0, 33, 0];
        let header = [fixed, &checksum, &size, &size, &short(name.len()), &[0; 2]].concat();
        directory.extend([&b"PK\x01\x02\x14\0"[..], &header, &[0; 10], &long(entries.len()), &name].concat());
        entries.extend([&b"PK\x03\x04"[..], &header, &name, &content].concat());
    }
    let (count, size, offset) = (short(files.len()), long(directory.len()), long(entries.len()));
    [&entries[..], &directory, b"PK\x05\x06\0\0\0\0", &count, &count, &size, &offset, &[0; 2]].concat()
}
