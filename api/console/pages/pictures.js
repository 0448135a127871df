// The pictures that nothing shows any more, and their deletion.

import { send, useResource } from '../lib/api.js';
import { number } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { may } from '../lib/session.js';
import { html, useState } from '../../browser/lib/ui.js';
import { Button } from '../components/actions.js';
import { Thumb, Time, Tool } from '../../browser/components/basic.js';
import { useWrite } from '../components/edit.js';
import { Confirm } from '../components/overlay.js';
import { Card, Page, UnloadedCard } from '../components/page.js';
import { Empty } from '../components/state.js';

/** @typedef {import('../../browser/types').File} StoredFile */

const PATH = '/files/unused';

/** @param {number} bytes */
function size(bytes) {
  const power = bytes < 1e6 ? 1 : bytes < 1e9 ? 2 : 3;
  const unit = ['kilobyte', 'megabyte', 'gigabyte'][power - 1];
  return number(Math.max(0.1, bytes / 1000 ** power), { style: 'unit', unit, maximumFractionDigits: 1 });
}

/** @param {{ files: number, bytes: number }} sum */
const summary = ({ files, bytes }) => `${t('{n} image|{n} images', { n: files })} · ${size(bytes)}`;

export default function UnusedPictures() {
  const { data, error } = useResource(PATH, { limit: 100 });
  const [asking, ask] = useState(/** @type {StoredFile | 'all' | null} */ (null));
  const canDelete = may('catalog:write');
  const rule = t('An image is listed here if no product, category, page or order shows it.');
  /** @type {StoredFile[]} */
  const recent = data?.recent ?? [];
  /** @param {StoredFile[]} files */
  const table = files => html`
    <div class="table-box">
      <table class="table as-cards">
        <thead>
          <tr>
            <th>${t('Image')}</th>
            <th class="tight">${t('Pixels')}</th>
            <th class="tight">${t('Uploaded')}</th>
            <th class="tight end">${t('File size')}</th>
            <th class="tight">
              <span class="unseen">${t('More actions')}</span>
            </th>
          </tr>
        </thead>
        <tbody>
          ${files.map((/** @type {StoredFile} */ file) => html`
            <tr key=${file.id}>
              <td class="cut" data-phone="title">
                <a class="with-thumb" href=${`/media/${file.hash}`} target="_blank">
                  <${Thumb} of=${file.hash} name=${file.name} />
                  <span class="cut">${file.name || file.id}</span>
                </a>
              </td>
              <td class="tight dim">
                ${file.width} × ${file.height}
              </td>
              <td class="tight dim" data-phone="sub">
                <${Time} at=${file.created_at} />
              </td>
              <td class="tight end" data-phone="end">
                ${size(file.bytes)}
              </td>
              <td class="tight" data-phone="state">
                ${canDelete && html`
                  <${Tool} kind="quiet" icon="trash-2" label=${t('Delete {name}', { name: file.name })} onClick=${() => ask(file)} />
                `}
              </td>
            </tr>
          `)}
        </tbody>
      </table>
    </div>
  `;
  return html`
    <${Page}
      width="narrow"
      title=${t('Unused images')}
      note=${data?.files + recent.length > 0 && rule}
      call=${{ path: PATH }}
      actions=${
        canDelete &&
        data?.files > 0 && html`
          <${Button} icon="trash-2" onClick=${() => ask('all')}>
            ${t('Delete all')}
          <//>
        `
      }>
      ${!data && html`<${UnloadedCard} error=${error} />`}
      ${data?.files === 0 && !recent.length && html`
        <${Card}>
          <${Empty} icon="image" title=${t('No unused images')}>
            ${rule}
          <//>
        <//>
      `}
      ${data?.files > 0 && html`
        <${Card}
          flush
          title=${summary(data)}
          foot=${data.files > data.data.length && t('These are the {n} largest.', { n: data.data.length })}>
          ${table(data.data)}
        <//>
      `}
      ${recent.length > 0 && html`
        <${Card}
          flush
          title=${t('Uploaded within the last day')}
          foot=${t('“Delete all” spares these, because an unsaved form may still need them.')}>
          ${table(recent)}
        <//>
      `}
      ${asking && html`<${Deletion} file=${asking === 'all' ? undefined : asking} all=${data} onClose=${() => ask(null)} />`}
    <//>
  `;
}

/** @param {{ file?: StoredFile, all?: { files: number, bytes: number }, onClose: () => void }} props */
function Deletion({ file, all, onClose }) {
  const { busy, problem, run } = useWrite(onClose);
  const write = () => (file ? send('DELETE', `/files/${file.id}`) : send('POST', '/files/delete-unused', {}));
  const done = (/** @type {any} */ sum) =>
    sum.has_more
      ? t('Deleted: {what}. Repeat it for the rest.', { what: summary(sum) })
      : t('Deleted: {what}', { what: summary(sum) });
  const inUse = file
    ? t('The image is in use again, or an import is running.')
    : t('An import is running and may need images. Wait for its end.');
  return html`
    <${Confirm}
      title=${file ? t('Delete this image?') : t('Delete all unused images?')}
      note=${file ? `${file.name} · ${size(file.bytes)}` : all && summary(all)}
      verb=${t('Delete')}
      busy=${busy}
      problem=${problem?.code === 'IN_USE' ? new Error(inUse) : problem}
      onClose=${onClose}
      onConfirm=${() => run(write, done)}>
      <p>${t('This can’t be undone. Links from outside the shop, such as in a newsletter, will stop working.')}</p>
    <//>
  `;
}
