//! Pictures for tests, also for those of the API.

use std::io::Cursor;

use image::{DynamicImage, ImageEncoder, ImageFormat, Rgb, RgbImage, codecs::jpeg::JpegEncoder};

/// A picture that is red above and blue below.
pub fn two_colours(width: u32, height: u32) -> RgbImage {
    RgbImage::from_fn(width, height, |_, y| if y < height / 2 { Rgb([220, 0, 0]) } else { Rgb([0, 0, 220]) })
}

pub fn encoded(picture: impl Into<DynamicImage>, format: ImageFormat) -> Vec<u8> {
    let mut file = Cursor::new(Vec::new());
    picture.into().write_to(&mut file, format).unwrap();
    file.into_inner()
}

/// A JPEG file whose metadata say that it must be turned clockwise, as phones write them.
pub fn turned(picture: &RgbImage) -> Vec<u8> {
    let tag = [0x12, 1, 3, 0, 1, 0, 0, 0, 6, 0, 0, 0];
    let exif = [&b"II*\0\x08\0\0\0\x01\0"[..], &tag, &[0; 4]].concat();
    let mut file = Vec::new();
    let mut encoder = JpegEncoder::new_with_quality(&mut file, 90);
    encoder.set_exif_metadata(exif).unwrap();
    encoder.encode_image(picture).unwrap();
    file
}

/// The beginning of a PNG file that claims this size.
pub fn png_of_size(width: u32, height: u32) -> Vec<u8> {
    let mut file = encoded(RgbImage::new(1, 1), ImageFormat::Png);
    file[16..20].copy_from_slice(&width.to_be_bytes());
    file[20..24].copy_from_slice(&height.to_be_bytes());
    let checksum = file[12..29].iter().fold(u32::MAX, |sum, byte| {
        (0..8).fold(sum ^ u32::from(*byte), |sum, _| (sum >> 1) ^ (0xedb8_8320 * (sum & 1)))
    });
    file[29..33].copy_from_slice(&(!checksum).to_be_bytes());
    file
}

/// A GIF file of 10 × 10 pixels, with a part that is much larger.
pub fn gif_with_large_part() -> Vec<u8> {
    let screen = [&b"GIF89a"[..], &[10, 0, 10, 0, 0x80, 0, 0, 0, 0, 0, 255, 255, 255]].concat();
    let side = 20_000_u16.to_le_bytes();
    [&screen[..], &[b',', 0, 0, 0, 0], &side, &side, &[0, 2, 2, 0x4c, 1, 0, b';']].concat()
}
