//! Recognizes, checks and scales pictures. Everything here works on untrusted bytes.

use std::io::Cursor;

use agora_domain::media::MediaType;
use image::{
    DynamicImage, ImageDecoder, ImageEncoder, ImageError, ImageFormat, ImageReader, Limits, codecs::jpeg::JpegEncoder,
    imageops::FilterType,
};

/// Maximum size of a picture, in bytes.
pub const PICTURE_BYTES_MAX: usize = 10 * 1_024 * 1_024;
/// Maximum number of pixels of a picture. With four bytes for each, decoding and turning a picture
/// takes up to 400 MB.
pub const PIXELS_MAX: u64 = 40_000_000;
/// Maximum size of a decoded picture, in bytes. Only pictures with 16 bits for each colour can reach
/// it before [`PIXELS_MAX`].
const DECODED_BYTES_MAX: u64 = 4 * PIXELS_MAX;
/// Maximum widths of the thumbnails, in pixels, in descending order.
pub const WIDTHS: [u32; 3] = [1_200, 480, 160];
/// JPEG quality of the thumbnails, from 1 to 100.
const QUALITY: u8 = 82;
/// Maximum size of a colour profile that thumbnails keep, in bytes. Those of phones are much smaller.
const PROFILE_BYTES_MAX: usize = 4_096;
/// Number of bytes at the beginning of a file in which an SVG element is searched for.
const SVG_SEARCH_BYTES: usize = 4_096;

/// The formats to convert a picture to, for messages.
const ACCEPTED: &str = "upload a JPEG, PNG, WebP or GIF file";

/// A picture that was decoded completely, with its thumbnails.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Scaled {
    /// Width in pixels, as the picture is displayed.
    pub width: u32,
    /// Height in pixels, as the picture is displayed.
    pub height: u32,
    /// JPEG files, in the order of [`WIDTHS`].
    pub thumbnails: Vec<Vec<u8>>,
}

/// Recognizes the format by the first bytes.
///
/// # Errors
/// A message that says what to upload instead.
pub fn media_type(bytes: &[u8]) -> Result<MediaType, String> {
    match bytes {
        [0xff, 0xd8, 0xff, ..] => return Ok(MediaType::Jpeg),
        [0x89, b'P', b'N', b'G', b'\r', b'\n', 0x1a, b'\n', ..] => return Ok(MediaType::Png),
        [b'G', b'I', b'F', b'8', b'7' | b'9', b'a', ..] => return Ok(MediaType::Gif),
        [b'R', b'I', b'F', b'F', _, _, _, _, b'W', b'E', b'B', b'P', ..] => return Ok(MediaType::WebP),
        _ => {}
    }
    let start = String::from_utf8_lossy(&bytes[..bytes.len().min(SVG_SEARCH_BYTES)]).to_ascii_lowercase();
    Err(match bytes {
        [] => format!("the request has no body: send the bytes of the picture, and {ACCEPTED}"),
        [b'-', b'-', ..] if start.contains("content-disposition") => {
            "the body is a form: send the bytes of the picture alone as the body".to_owned()
        }
        _ if start.contains("<svg") => {
            "SVG files are not accepted, because they can contain programs: export the picture as PNG or WebP"
                .to_owned()
        }
        [_, _, _, _, b'f', b't', b'y', b'p', ..] => {
            format!("HEIC and AVIF pictures and videos are not accepted: {ACCEPTED}")
        }
        [b'B', b'M', ..] | [b'I', b'I', 42, 0, ..] | [b'M', b'M', 0, 42, ..] => {
            format!("BMP and TIFF pictures are not accepted: {ACCEPTED}")
        }
        [b'%', b'P', b'D', b'F', ..] => format!("the file is a PDF document and not a picture: {ACCEPTED}"),
        _ => format!("the file is not a picture: {ACCEPTED}"),
    })
}

/// Decodes a picture and makes its thumbnails. Its size is checked before it is decoded.
///
/// # Errors
/// A message that says what is wrong with the picture.
pub fn scale(bytes: &[u8]) -> Result<Scaled, String> {
    let format = match media_type(bytes)? {
        MediaType::Jpeg => ImageFormat::Jpeg,
        MediaType::Png => ImageFormat::Png,
        MediaType::WebP => ImageFormat::WebP,
        MediaType::Gif => ImageFormat::Gif,
    };
    let mut limits = Limits::default();
    limits.max_alloc = Some(DECODED_BYTES_MAX);
    let mut reader = ImageReader::with_format(Cursor::new(bytes), format);
    reader.limits(limits);
    let mut decoder = reader.into_decoder().map_err(why)?;
    let (width, height) = decoder.dimensions();
    check_size(width, height, decoder.total_bytes())?;
    // A picture with damaged metadata is still a picture.
    let orientation = decoder.orientation().ok();
    let profile = decoder.icc_profile().ok().flatten().filter(|profile| is_kept(profile));
    let mut picture = DynamicImage::from_decoder(decoder).map_err(why)?;
    if let Some(orientation) = orientation {
        picture.apply_orientation(orientation);
    }
    let (width, height) = (picture.width(), picture.height());
    let mut picture = without_transparency(picture);
    let mut thumbnails = Vec::with_capacity(WIDTHS.len());
    for width_max in WIDTHS {
        // Each is made from the previous one, which has far fewer pixels than the picture.
        picture = shrink(picture, width_max);
        thumbnails.push(jpeg(&picture, profile.as_deref())?);
    }
    Ok(Scaled { width, height, thumbnails })
}

fn check_size(width: u32, height: u32, decoded_bytes: u64) -> Result<(), String> {
    let pixels = u64::from(width) * u64::from(height);
    if pixels == 0 {
        return Err("the picture has no pixels: open it in a program for pictures and save it again".to_owned());
    }
    if pixels > PIXELS_MAX {
        let (given, max) = (pixels.div_ceil(1_000_000), PIXELS_MAX / 1_000_000);
        return Err(format!(
            "the picture has {width} × {height} pixels, which are {given} million, and at most {max} million are \
             allowed: upload it in the console, which scales photos down, or make it smaller, \
             for example 4000 pixels wide"
        ));
    }
    if decoded_bytes > DECODED_BYTES_MAX {
        return Err("the picture has 16 bits for each colour and is too large for that: save it with 8 bits".to_owned());
    }
    Ok(())
}

/// Returns the message for a picture that cannot be decoded.
fn why(error: ImageError) -> String {
    match error {
        ImageError::Limits(_) => format!(
            "the picture needs too much memory, because a part of it has more than {} million pixels: make it smaller \
             and upload it again",
            PIXELS_MAX / 1_000_000
        ),
        error => {
            let reason: String = error.to_string().chars().take(200).collect();
            format!(
                "the picture is damaged or incomplete ({reason}): open it in a program for pictures and save it again"
            )
        }
    }
}

/// Whether a colour profile describes the thumbnails too, which are RGB.
fn is_kept(profile: &[u8]) -> bool {
    profile.len() <= PROFILE_BYTES_MAX && profile.get(16..20) == Some(b"RGB ")
}

/// Puts a picture on a white background, because JPEG has no transparency.
fn without_transparency(picture: DynamicImage) -> DynamicImage {
    if !picture.color().has_alpha() {
        return picture;
    }
    let mut picture = picture.into_rgba8();
    for pixel in picture.pixels_mut() {
        let [colours @ .., alpha] = &mut pixel.0;
        let opaque = u32::from(*alpha);
        for colour in colours {
            let blended = (u32::from(*colour) * opaque + 255 * (255 - opaque) + 127) / 255;
            *colour = u8::try_from(blended).unwrap_or(u8::MAX);
        }
        *alpha = u8::MAX;
    }
    picture.into()
}

fn shrink(picture: DynamicImage, width_max: u32) -> DynamicImage {
    let (width, height) = (picture.width(), picture.height());
    if width <= width_max {
        return picture;
    }
    let scaled_height = |to: u32| {
        let height = (u64::from(height) * u64::from(to)).div_ceil(u64::from(width));
        u32::try_from(height).unwrap_or(u32::MAX).max(1)
    };
    let twice = 2 * width_max;
    // Averaging is fast and good enough down to twice the size. The filter then keeps edges sharp.
    let picture = if width > 2 * twice { picture.thumbnail_exact(twice, scaled_height(twice)) } else { picture };
    picture.resize_exact(width_max, scaled_height(width_max), FilterType::CatmullRom)
}

fn jpeg(picture: &DynamicImage, profile: Option<&[u8]>) -> Result<Vec<u8>, String> {
    let mut file = Vec::new();
    let mut encoder = JpegEncoder::new_with_quality(&mut file, QUALITY);
    if let Some(profile) = profile {
        encoder.set_icc_profile(profile.to_vec()).map_err(|error| error.to_string())?;
    }
    encoder.encode_image(&picture.to_rgb8()).map_err(|_| {
        format!("the picture is too high for its width: {} × {} pixels", picture.width(), picture.height())
    })?;
    Ok(file)
}

#[cfg(test)]
mod tests {
    use image::{RgbImage, Rgba, RgbaImage};

    use super::*;
    use crate::samples::{encoded, gif_with_large_part, png_of_size, turned, two_colours};

    fn decoded(thumbnail: &[u8]) -> RgbImage {
        image::load_from_memory_with_format(thumbnail, ImageFormat::Jpeg).unwrap().into_rgb8()
    }

    #[track_caller]
    fn check_colour(picture: &RgbImage, x: u32, y: u32, expected: [u8; 3]) {
        let got = picture.get_pixel(x, y).0;
        let is_near = got.iter().zip(expected).all(|(got, expected)| got.abs_diff(expected) < 25);
        assert!(is_near, "{got:?} instead of {expected:?} at {x}, {y}");
    }

    #[test]
    fn thumbnails_of_all_formats_have_the_right_size_and_colours() {
        for format in [ImageFormat::Jpeg, ImageFormat::Png, ImageFormat::WebP, ImageFormat::Gif] {
            let scaled = scale(&encoded(two_colours(1_000, 502), format)).unwrap();
            assert_eq!((scaled.width, scaled.height), (1_000, 502), "{format:?}");
            let [large, medium, small] = &scaled.thumbnails[..] else { panic!("three thumbnails") };
            for (thumbnail, size) in [(large, (1_000, 502)), (medium, (480, 241)), (small, (160, 81))] {
                let thumbnail = decoded(thumbnail);
                assert_eq!(thumbnail.dimensions(), size, "{format:?}");
                check_colour(&thumbnail, size.0 / 2, 10, [220, 0, 0]);
                check_colour(&thumbnail, size.0 / 2, size.1 - 10, [0, 0, 220]);
            }
            assert!(small.len() < 4_000, "{format:?}: {} bytes", small.len());
        }
    }

    #[test]
    fn a_picture_is_turned_as_its_camera_says() {
        let scaled = scale(&turned(&two_colours(400, 200))).unwrap();
        assert_eq!((scaled.width, scaled.height), (200, 400));
        let small = decoded(&scaled.thumbnails[2]);
        assert_eq!(small.dimensions(), (160, 320));
        check_colour(&small, 150, 160, [220, 0, 0]);
        check_colour(&small, 10, 160, [0, 0, 220]);
    }

    #[test]
    fn what_is_transparent_becomes_white() {
        let glass = RgbaImage::from_fn(20, 20, |x, _| Rgba([0, 0, 0, if x < 10 { 0 } else { 128 }]));
        let scaled = scale(&encoded(glass, ImageFormat::Png)).unwrap();
        let small = decoded(&scaled.thumbnails[2]);
        check_colour(&small, 2, 10, [255, 255, 255]);
        check_colour(&small, 17, 10, [127, 127, 127]);
    }

    #[test]
    fn a_picture_that_is_too_large_is_never_decoded() {
        for (file, expected) in [
            (png_of_size(10_000, 10_000), "100 million"),
            (png_of_size(8_064, 6_048), "upload it in the console"),
            (png_of_size(u32::MAX >> 1, u32::MAX >> 1), "million"),
            (png_of_size(0, 10), "damaged"),
            (gif_with_large_part(), "too much memory"),
        ] {
            let why = scale(&file).unwrap_err();
            assert!(why.contains(expected), "{why}");
        }
    }

    #[test]
    fn a_damaged_picture_is_refused() {
        let png = encoded(two_colours(300, 300), ImageFormat::Png);
        let jpeg = encoded(two_colours(300, 300), ImageFormat::Jpeg);
        let webp = encoded(two_colours(300, 300), ImageFormat::WebP);
        for file in [&png[..png.len() / 2], &png[..20], &jpeg[..100], &jpeg[..4], &webp[..webp.len() / 2], &webp[..14]]
        {
            let why = scale(file).unwrap_err();
            assert!(why.contains("damaged"), "{why}");
        }
    }

    #[test]
    fn other_files_are_refused_with_the_format_to_use() {
        for (file, expected) in [
            (&b""[..], "no body"),
            (b"hello", "not a picture"),
            (b"\xff\xd8", "not a picture"),
            (b"<svg xmlns='http://www.w3.org/2000/svg'/>", "SVG"),
            (b"\xef\xbb\xbf<?xml version=\"1.0\"?>\n<!-- a logo -->\n<SVG/>", "SVG"),
            (b"\0\0\0\x18ftypheic", "HEIC"),
            (b"BM0000", "BMP"),
            (b"%PDF-1.7", "PDF"),
            (b"PK\x03\x04", "not a picture"),
            (b"<!doctype html><script>alert(1)</script>", "not a picture"),
            (b"--x\r\nContent-Disposition: form-data; name=\"f\"\r\n\r\n\x89PNG", "form"),
        ] {
            let why = media_type(file).unwrap_err();
            assert!(why.contains(expected), "{why}");
        }
    }
}
