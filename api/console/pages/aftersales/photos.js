// The buyer's photos that staff attach to a new case or to an appeal.

import { send, sendFile } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { productPicture } from '../../../browser/lib/photos.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { FormDialog } from '../../components/dialog-form.js';
import { Text } from '../../../browser/components/fields.js';

/** Maximum number of photos in a request to the API. */
const PHOTOS_MAX = 9;

/** Returns the field for photos, and a function that uploads them and returns their hashes. @param {string} order_no */
export function useCasePhotos(order_no) {
  const [files, setFiles] = useState(/** @type {File[]} */ ([]));
  const upload = async () => {
    // Uploads count towards the order's limit, also if the request is then rejected.
    if (files.length > PHOTOS_MAX) throw new Error(t('Choose at most {n} photos.', { n: PHOTOS_MAX }));

    const hashes = [];
    for (const file of files) {
      const stored = await sendFile('/aftersales/photos', { order_no }, await productPicture(file));
      hashes.push(stored.body.hash);
    }
    return hashes;
  };

  const field = html`
    <label class="field">
      <span class="label">${t('Photos from the buyer')}</span>
      <input type="file" accept="image/*" multiple onChange=${(/** @type {any} */ event) => setFiles([...event.target.files])} />
    </label>
  `;
  return { field, upload };
}

/** @param {{ one: import('../../../browser/lib/fulfilment.js').Case, onClose: () => void }} props */
export function AppealDialog({ one, onClose }) {
  const photos = useCasePhotos(one.order_no);
  const title = t('Appeal for the buyer');
  /** @param {{ reason: string }} values */
  const write = async ({ reason }) => send('POST', `/aftersales/${one.id}/appeal`, { reason, evidence: await photos.upload() });

  return html`
    <${FormDialog} verb=${title} done=${t('Appealed')} required=${['reason']} ...${{ title, write, onClose }}>
      ${(/** @type {import('../../components/form.js').Binder} */ field) => html`
        <${Text} autofocus ...${field('reason', t('Reason'))} help=${t('The buyer sees this.')} />
        ${photos.field}
      `}
    <//>
  `;
}
