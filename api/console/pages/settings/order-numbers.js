// The prefix of order numbers, and where their count continues.

import { send, useResource } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { orderPrefixes } from '../../../browser/lib/orders.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Tool } from '../../../browser/components/basic.js';
import { FormDialog } from '../../components/dialog-form.js';
import { Text } from '../../../browser/components/fields.js';
import { Card } from '../../components/page.js';

const PATH = '/config/order-numbers';

/** @param {{ prefix?: string, start_at?: string, version: number }} values */
async function save({ prefix, start_at, version }) {
  // The API names a text that is no number.
  const start = start_at ? { start_at: Number(start_at) || start_at } : {};
  const changes = { prefix: (prefix ?? '').toUpperCase().replace(/-$/, ''), ...start };
  orderPrefixes.value = (await send('PATCH', PATH, changes, { version })).prefixes;
}

export function OrderNumbers() {
  const { data: numbering } = useResource(PATH);
  const [editing, setEditing] = useState(false);
  if (!numbering?.next_short_no) return null;
  return html`
    <${Card}
      title=${t('Order numbers')}
      end=${
        may('settings:write') && html`
          <${Tool} kind="quiet" icon="pencil" label=${t('Edit order numbers')} onClick=${() => setEditing(true)} />
        `
      }>
      <p>${t('The next order gets {no}.', { no: numbering.next_short_no })}</p>
    <//>
    ${editing && html`
      <${FormDialog}
        title=${t('Edit order numbers')}
        note=${t('Existing orders keep their numbers.')}
        initial=${{ prefix: numbering.prefix, start_at: '', version: numbering.version }}
        write=${save}
        onClose=${() => setEditing(false)}>
        ${(/** @type {import('../../components/form.js').Binder} */ field) => html`
          <${Text} autofocus placeholder="TEA" ...${field('prefix', t('Prefix of order numbers'))} />
          <${Text}
            inputmode="numeric"
            ...${field('start_at', t('Continue at'))}
            help=${t('To continue the numbers of your former shop. Numbers never go back.')}
          />
        `}
      <//>
    `}
  `;
}
