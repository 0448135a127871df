// The number of a log entry, for those who see technical details.

import { t } from '../../browser/lib/i18n.js';
import { isTechnical } from '../lib/technical.js';
import { html } from '../../browser/lib/ui.js';

/** The log entry that contains the change. With `isShort`, a long number shows only its end. @param {{ of: number, isShort?: boolean }} props */
export const Index = ({ of, isShort }) =>
  isTechnical() && html`
    <span class="index" title=${t('Log entry')}>
      #${isShort && of >= 1e7 ? `…${of.toLocaleString('en').slice(-7)}` : of.toLocaleString('en')}
    </span>
  `;

/** The row of `Pairs` that names a log entry. @param {number} index @returns {any} */
export const logEntry = index => isTechnical() && [t('Log entry'), html`<${Index} of=${index} />`];
