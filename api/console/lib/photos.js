// Scales photos down before they are uploaded, which also removes the place where they were taken.

/** Maximum size of a picture that the API accepts. */
const BYTES_MAX = 10 * 1_024 * 1_024;
/** Maximum pixels of a product's picture: phones have no larger canvas. A limit for sides would ruin long strips. */
const PRODUCT_PIXELS_MAX = 16_000_000;

/** Returns a JPEG file in RGB, on white and never enlarged. @param {ImageBitmap} picture @param {number} factor */
export function asJpeg(picture, factor) {
  const scale = Math.min(1, factor);
  const canvas = new OffscreenCanvas(Math.ceil(picture.width * scale), Math.ceil(picture.height * scale));
  const context = /** @type {OffscreenCanvasRenderingContext2D} */ (canvas.getContext('2d'));
  context.fillStyle = 'white';
  context.fillRect(0, 0, canvas.width, canvas.height);
  context.imageSmoothingQuality = 'high';
  context.drawImage(picture, 0, 0, canvas.width, canvas.height);
  picture.close();
  return canvas.convertToBlob({ type: 'image/jpeg', quality: 0.85 });
}

/**
 * Formats that can be transparent or animated stay as they are, unless they are too large. So does a file that
 * the browser cannot read: the API says what is wrong with it.
 * @param {File} file @returns {Promise<Blob>}
 */
export async function productPicture(file) {
  const picture = await createImageBitmap(file).catch(() => undefined);
  if (!picture) return file;
  const factor = Math.sqrt(PRODUCT_PIXELS_MAX / (picture.width * picture.height));
  if (factor < 1 || file.size > BYTES_MAX || file.type === 'image/jpeg') return asJpeg(picture, factor);
  picture.close();
  return file;
}
