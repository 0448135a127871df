// A button that copies a text, and then says so.

import { copyText } from '../../browser/lib/browser.js';
import { t } from '../../browser/lib/i18n.js';
import { html, useState } from '../../browser/lib/ui.js';

/** @param {{ text: string, label: string }} props */
export function CopyButton({ text, label }) {
  const [isCopied, setCopied] = useState(false);
  return html`
    <button type="button" class="btn copy" aria-live="polite" onClick=${() => copyText(text).then(() => setCopied(true))}>
      <span aria-hidden=${isCopied}>${label}</span>
      <span aria-hidden=${!isCopied}>${t('Copied')}</span>
    </button>
  `;
}
