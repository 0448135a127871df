// Scales photos down before they are uploaded, which also removes the place where they were taken.

/** Maximum size of a picture that the API accepts. */
const BYTES_MAX = 10 * 1_024 * 1_024;
/** Maximum pixels of a picture that the API accepts. */
const PIXELS_MAX = 40_000_000;
/** Maximum pixels of a converted picture: phones have no larger canvas. A limit for sides would ruin long strips. */
const CANVAS_PIXELS_MAX = 16_000_000;
/** Maximum side of a WebP file, in pixels. */
const WEBP_SIDE_MAX = 16_383;

/**
 * Returns a file in RGB that is never enlarged. JPEG is on white. A browser that cannot write the type writes PNG.
 * @param {ImageBitmap | HTMLImageElement} picture @param {number} factor @param {string} type
 */
function converted(picture, factor, type) {
  const scale = Math.min(1, factor);
  const canvas = new OffscreenCanvas(Math.ceil(picture.width * scale), Math.ceil(picture.height * scale));
  const context = /** @type {OffscreenCanvasRenderingContext2D} */ (canvas.getContext('2d'));
  if (type === 'image/jpeg') {
    context.fillStyle = 'white';
    context.fillRect(0, 0, canvas.width, canvas.height);
  }
  context.imageSmoothingQuality = 'high';
  context.drawImage(picture, 0, 0, canvas.width, canvas.height);
  return canvas.convertToBlob({ type, quality: 0.85 });
}

/** Converts the picture and closes it. @param {ImageBitmap} picture @param {number} factor */
export const asJpeg = (picture, factor) => converted(picture, factor, 'image/jpeg').finally(() => picture.close());

/**
 * Formats that can be transparent or animated stay as they are, unless they are too large for the API. So does
 * a file that the browser cannot convert: the API accepts it, or says what is wrong with it.
 * @param {File} file @returns {Promise<Blob>}
 */
export async function productPicture(file) {
  const picture = await createImageBitmap(file).catch(() => undefined);
  if (!picture) return file;
  try {
    const pixels = picture.width * picture.height;
    const isJpeg = file.type === 'image/jpeg';
    if (!isJpeg && pixels <= PIXELS_MAX && file.size <= BYTES_MAX) return file;
    const transparent = Math.max(picture.width, picture.height) > WEBP_SIDE_MAX ? 'image/png' : 'image/webp';
    const factor = Math.min(1, Math.sqrt(CANVAS_PIXELS_MAX / pixels));
    // The last size fits even without compression.
    for (const share of [1, 0.6, 0.4]) {
      const result = await converted(picture, factor * share, isJpeg ? file.type : transparent);
      if (result.size <= BYTES_MAX) return result;
    }
    return file;
  } catch {
    return file;
  } finally {
    picture.close();
  }
}

/** Maximum size of a logo or an icon that stays as it is. Every page of the shop loads it. */
const LOGO_BYTES_MAX = 60 * 1_024;
/** Pixels to which a larger one is scaled down. As PNG, they fit the API's limit even without compression. */
const LOGO_PIXELS_MAX = 120_000;

/** Returns an SVG file as PNG, which e-mails and invoices can show. As an image, it runs no script. @param {File} file */
async function rasterised(file) {
  const picture = Object.assign(new Image(), { src: `data:image/svg+xml,${encodeURIComponent(await file.text())}` });
  await picture.decode();

  const factor = Math.sqrt(LOGO_PIXELS_MAX / (picture.width * picture.height));
  Object.assign(picture, { width: picture.width * factor, height: picture.height * factor });
  return converted(picture, 1, 'image/png');
}

/** @param {File} file @returns {Promise<Blob>} */
export async function logoPicture(file) {
  if (file.type === 'image/svg+xml') return rasterised(file).catch(() => file);
  const isHeavy = file.type !== 'image/jpeg' && file.size > LOGO_BYTES_MAX;
  const picture = isHeavy && (await createImageBitmap(file).catch(() => undefined));
  if (!picture) return productPicture(file);
  const factor = Math.sqrt(LOGO_PIXELS_MAX / (picture.width * picture.height));
  return converted(picture, factor, 'image/png').finally(() => picture.close());
}
