// An area for choosing or dropping one file.

import { t } from '../../browser/lib/i18n.js';
import { html, useState } from '../../browser/lib/ui.js';
import { Icon } from '../../browser/components/basic.js';

/** @param {{ accept: string, hint: string, busy: boolean, onPick: (file: File) => void }} props */
export function DropFile({ accept, hint, busy, onPick }) {
  const [over, setOver] = useState(false);
  /** @param {any} event */
  const choose = ({ target }) => {
    if (target.files[0]) onPick(target.files[0]);
    // Otherwise, choosing a file of the same name again would do nothing.
    target.value = '';
  };
  return html`
    <label
      class="drop-file"
      data-over=${over || undefined}
      aria-busy=${busy}
      onDragOver=${(/** @type {Event} */ event) => {
        event.preventDefault();
        setOver(true);
      }}
      onDragLeave=${() => setOver(false)}
      onDrop=${(/** @type {DragEvent} */ event) => {
        event.preventDefault();
        setOver(false);
        const dropped = event.dataTransfer?.files[0];
        if (dropped) onPick(dropped);
      }}>
      <${Icon} name=${busy ? 'loader-circle' : 'upload'} />
      <b class="strong">${busy ? t('Reading the file …') : t('Choose a file, or drop it here')}</b>
      <span class="small dim">${hint}</span>
      <input class="unseen" type="file" accept=${accept} disabled=${busy} onChange=${choose} />
    </label>
  `;
}
