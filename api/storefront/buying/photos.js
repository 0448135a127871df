// Photos for an after-sales request or a review.

import { Icon, Tool } from '../../browser/components/basic.js';
import { t } from '../../browser/lib/i18n.js';
import { asJpeg } from '../../browser/lib/photos.js';
import { html, useState } from '../../browser/lib/ui.js';
import { Problem, upload } from './api.js';
import { Failure, useAction } from './page.js';

/** Maximum number of photos in a request to the API. */
const PHOTOS_MAX = 9;
const SIDE_PIXELS_MAX = 1_600;

/** @param {File} file */
async function scaled(file) {
  const picture = await createImageBitmap(file).catch(() => {
    throw new Problem(415, {
      message: t('“{name}” is not a photo that we can read. Please use JPEG or PNG.', { name: file.name }),
    });
  });
  return asJpeg(picture, SIDE_PIXELS_MAX / Math.max(picture.width, picture.height));
}

/** @param {{ of: string[], onRemove?: (url: string) => void, children?: any }} props */
export const Photos = ({ of, onRemove, children }) => html`
  <ul class="photos">
    ${of.map((url, at) => html`
      <li key=${url}>
        <img src=${url.replace('?', '/160?')} alt=${t('Photo {n}', { n: at + 1 })} width="88" height="88" />
        ${onRemove && html`<${Tool} icon="x" label=${t('Remove photo {n}', { n: at + 1 })} onClick=${() => onRemove(url)} />`}
      </li>
    `)}
    ${children}
  </ul>
`;

/**
 * Returns the field for photos, and the hashes of those that are uploaded.
 * @param {string} no @param {string} [token]
 * @param {{ path?: string, most?: number, note?: string, initial?: import('../../browser/types').CasePhoto[] }} [options]
 */
export function usePhotos(no, token, { path = '/aftersales/photos', most = PHOTOS_MAX, note, initial = [] } = {}) {
  const [photos, setPhotos] = useState(initial);
  const hashes = photos.map(one => one.hash);
  const { isBusy, problem, run } = useAction();
  /** @param {{ target: HTMLInputElement }} event */
  const add = ({ target }) =>
    run(async () => {
      const files = [...(target.files ?? [])].slice(0, most - hashes.length);
      // Otherwise the same file could not be chosen again.
      target.value = '';
      for (const file of files) {
        const photo = await upload(`${path}?order_no=${no}`, await scaled(file), token);
        setPhotos(known => [...known.filter(one => one.hash !== photo.hash), photo]);
      }
    });
  const field = html`
    <${Photos}
      of=${photos.map(one => one.url)}
      onRemove=${(/** @type {string} */ url) => setPhotos(photos.filter(one => one.url !== url))}>
      ${hashes.length < most && html`
        <li>
          <label>
            <${Icon} name=${isBusy ? 'upload' : 'image-plus'} />
            ${isBusy ? t('Uploading…') : t('Add photos')}
            <input class="unseen" type="file" accept="image/*" multiple disabled=${isBusy} onChange=${add} />
          </label>
        </li>
      `}
    <//>
    <p class="small faint">${note ?? t('Up to {n} photos. They help us to decide quickly.', { n: most })}</p>
    <${Failure} of=${problem} />
  `;
  return { hashes, isBusy, field };
}
