// Shows a password or key that the server returns only once.

import { t } from '../../browser/lib/i18n.js';
import { html } from '../../browser/lib/ui.js';
import { Copy } from '../../browser/components/basic.js';
import { Dialog } from '../../browser/components/dialog.js';

/** @param {{ title: string, note: string, text: string, onClose: () => void }} props */
export const Secret = ({ title, note, text, onClose }) => html`
  <${Dialog}
    title=${title}
    note=${note}
    onClose=${onClose}
    footer=${
      html`<button type="button" class="btn" data-kind="main" onClick=${onClose}>
        ${t('I have copied it')}
      </button>`
    }>
    <div class="line">
      <code class="code secret pre">${text}</code>
      <${Copy} text=${text} />
    </div>
  <//>
`;
