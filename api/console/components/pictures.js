// The pictures of a product: upload, order, description, and the choice for a variant.

import { sendFile } from '../lib/api.js';
import { t } from '../../browser/lib/i18n.js';
import { productPicture } from '../../browser/lib/photos.js';
import { html, useRef, useState } from '../../browser/lib/ui.js';
import { Icon, Thumb, Tool } from '../../browser/components/basic.js';
import { Item, Menu } from './menu.js';
import { Card } from './page.js';
import { Reason } from './state.js';

/** @typedef {{ hash: string, alt?: string }} Picture */

const TYPES = 'image/jpeg,image/png,image/webp,image/gif';

/** @param {{ of: Picture[], onInput: (next: Picture[]) => void, fault?: string }} props */
export function Pictures({ of, onInput, fault }) {
  const [left, setLeft] = useState(0);
  const [problem, setProblem] = useState(/** @type {any} */ (null));
  // The form may change during the upload.
  const latest = useRef({ of, onInput });
  latest.current = { of, onInput };
  /** @param {FileList | undefined} files */
  const add = async files => {
    setProblem(null);
    const chosen = [...(files ?? [])];
    for (const [n, file] of chosen.entries()) {
      setLeft(chosen.length - n);
      try {
        const picture = await productPicture(file);
        const { hash } = (await sendFile('/files', { name: file.name }, picture, picture.type)).body;
        const now = latest.current;
        // The same picture has the same hash, however often it is uploaded.
        if (!now.of.some(one => one.hash === hash)) now.onInput([...now.of, { hash, alt: '' }]);
      } catch (error) {
        setProblem(error);
        break;
      }
    }
    setLeft(0);
  };
  return html`
    <${Card} title=${t('Images')} note=${t('The first image is shown in lists')}>
      <ul class="media">
        ${of.map((picture, n) => {
          const others = of.filter(one => one !== picture);
          return html`
            <li key=${picture.hash}>
              <img src=${`/media/${picture.hash}/480`} alt="" width="120" height="120" />
              <span class="over">
                ${n > 0 && html`<${Tool} icon="arrow-left" label=${t('Use as main image')} onClick=${() => onInput([picture, ...others])} />`}
                <${Tool} icon="trash-2" label=${t('Remove')} onClick=${() => onInput(others)} />
              </span>
              <input
                class="input"
                data-size="s"
                aria-label=${t('What image {n} shows', { n: n + 1 })}
                placeholder=${t('What it shows')}
                value=${picture.alt}
                onInput=${(/** @type {any} */ event) =>
                  onInput(of.map(one => (one === picture ? { ...picture, alt: event.target.value } : one)))
                }
              />
            </li>
          `;
        })}
        <li
          class="drop"
          onDragOver=${(/** @type {Event} */ event) => event.preventDefault()}
          onDrop=${(/** @type {DragEvent} */ event) => {
            event.preventDefault();
            add(event.dataTransfer?.files);
          }}>
          <label aria-busy=${left > 0}>
            <${Icon} name=${left ? 'loader-circle' : 'image-plus'} />
            <span class="small">${left ? t('{n} left', { n: left }) : t('Add or drop images')}</span>
            <span class="tiny faint">${t('Large photos are scaled down')}</span>
            <input
              class="unseen"
              type="file"
              accept=${TYPES}
              multiple
              disabled=${left > 0}
              onChange=${(/** @type {any} */ event) => add(event.target.files)}
            />
          </label>
        </li>
      </ul>
      ${fault && html`<p class="fault">${fault}</p>`}
      <${Reason} of=${problem} />
    <//>
  `;
}

/** @param {{ value: string | null, of: Picture[], name: string, onInput: (hash: string | null) => void }} props */
export const PictureOf = ({ value, of, name, onInput }) => html`
  <${Menu}
    kind="quiet"
    size="s"
    shape="square"
    title=${t('Image of {name}', { name })}
    label=${value ? html`<${Thumb} of=${value} name=${name} size="s" />` : html`<${Icon} name="image" size="s" />`}>
    ${of.map(({ hash, alt }, n) => html`
      <${Item} onClick=${() => onInput(hash)}>
        <span class="with-thumb">
          <${Thumb} of=${hash} name=${name} size="s" />
          ${alt || t('Image {n}', { n: n + 1 })}
        </span>
      <//>
    `)}
    <${Item} icon="x" onClick=${() => onInput(null)}>
      ${t('None of its own')}
    <//>
  <//>
`;
