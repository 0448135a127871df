// Gives a SKU another code, such as one in place of a code that an import has made.

import { send } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { FormDialog } from '../../components/dialog-form.js';
import { Text } from '../../../browser/components/fields.js';

/** @param {{ id: string, code?: string }} props */
export function ChangeCode({ id, code }) {
  const [isOpen, setOpen] = useState(false);
  if (!may('catalog:write')) return null;

  return html`
    <div>
      <button type="button" class="btn" data-size="s" onClick=${() => setOpen(true)}>
        ${t('Change the code')}
      </button>
      ${isOpen && html`
        <${FormDialog}
          title=${t('Change the code')}
          note=${t('Earlier orders keep the old code, and imports still find the SKU by it.')}
          initial=${{ sku_code: code }}
          required=${['sku_code']}
          write=${(/** @type {object} */ values) => send('POST', `/skus/${id}/change-code`, values)}
          onClose=${() => setOpen(false)}>
          ${(/** @type {import('../../components/form.js').Binder} */ field) => html`
            <${Text} ...${field('sku_code', t('New code'))} autofocus />
          `}
        <//>
      `}
    </div>
  `;
}
