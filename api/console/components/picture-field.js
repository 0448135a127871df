// A field for one picture, whose value is its hash.

import { sendFile } from '../lib/api.js';
import { t } from '../../browser/lib/i18n.js';
import { productPicture } from '../../browser/lib/photos.js';
import { html, useRef, useState } from '../../browser/lib/ui.js';
import { Icon, Tool } from '../../browser/components/basic.js';
import { Field } from '../../browser/components/fields.js';

/**
 * `onInput` gets null when the picture is removed. `prepare` turns the chosen file into the one that is uploaded.
 * @param {import('./form.js').Bound & { help?: any, takesSvg?: boolean, prepare?: (file: File) => Promise<Blob> }} props
 */
export function PictureField({ label, value, onInput, help, fault, takesSvg, prepare = productPicture }) {
  const [busy, setBusy] = useState(false);
  const [failure, setFailure] = useState('');
  // Other fields may change during the upload.
  const latest = useRef(onInput);
  latest.current = onInput;
  /** @param {File | undefined} file */
  const upload = async file => {
    if (!file || busy) return;
    setBusy(true);
    setFailure('');
    try {
      const picture = await prepare(file);
      const { body } = await sendFile('/files', { name: file.name }, picture, picture.type || undefined);
      latest.current(body.hash);
    } catch (error) {
      const { status, words = t('Can’t reach the server') } = /** @type {any} */ (error);
      setFailure(status === 415 ? t('Use a JPEG, PNG, WebP or GIF image') : words);
    }
    setBusy(false);
  };
  /** @param {any} event */
  const choose = ({ target }) => {
    upload(target.files[0]);
    // Otherwise, choosing the same file again would do nothing.
    target.value = '';
  };
  /** @param {any} event */
  const drop = event => {
    event.preventDefault();
    if (event.currentTarget.querySelector('input:enabled')) upload(event.dataTransfer.files[0]);
  };
  return html`
    <${Field} label=${label} help=${help} fault=${failure || fault}>
      ${(/** @type {string} */ _, /** @type {object} */ props) => html`
        <div
          class="picture-field"
          aria-busy=${busy}
          onDragOver=${(/** @type {Event} */ event) => event.preventDefault()}
          onDrop=${drop}>
          ${value && !busy ? html`<img src=${`/media/${value}`} alt="" />` : html`<${Icon} name=${busy ? 'loader-circle' : 'image-plus'} />`}
          <span class="small dim">${value ? t('Replace the image') : t('Choose or drop an image')}</span>
          <input
            type="file"
            accept=${`image/jpeg,image/png,image/webp,image/gif${takesSvg ? ',image/svg+xml' : ''}`}
            ...${props}
            onChange=${choose}
          />
          ${value && html`
            <${Tool} kind="quiet" icon="trash-2" label=${t('Remove {name}', { name: label })} onClick=${() => onInput(null)} />
          `}
        </div>
      `}
    <//>
  `;
}
