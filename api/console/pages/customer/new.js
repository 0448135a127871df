// The dialog that adds a customer.

import { get, send } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { html, useRef } from '../../../browser/lib/ui.js';
import { FormDialog } from '../../components/dialog-form.js';
import { Text } from '../../../browser/components/fields.js';

/** Returns the field that a searched text belongs in. @param {string} text */
const fieldOf = text => (text.includes('@') ? 'email' : /^[\d\s()+-]{5,}$/.test(text) ? 'phone' : 'name');

/** @param {{ typed?: string, onAdded: (customer: import('../../../browser/types').Customer) => void, onClose: () => void }} props */
export function NewCustomer({ typed = '', onAdded, onClose }) {
  // Without an e-mail address it takes two writes. If the second fails, the next attempt continues with the same account.
  const account = useRef('');
  /** @param {{ name: string, email?: string, phone?: string }} values */
  const write = async ({ name, email, phone = '' }) => {
    if (email && !account.current) return onAdded(await send('POST', '/customers', { name, email, phone }));
    const isRepeated = !!account.current;
    account.current ||= (await send('POST', '/accounts', { name, kind: 'customer' })).id;
    const path = `/customers/${account.current}`;
    if (phone || isRepeated) await send('PATCH', path, { name, phone });
    if (email) await send('POST', `${path}/email`, { email });
    onAdded((await get(path)).body);
  };
  return html`
    <${FormDialog}
      title=${t('New customer')}
      verb=${t('Add')}
      done=${t('Customer added')}
      initial=${{ [fieldOf(typed)]: typed }}
      required=${['name']}
      ...${{ write, onClose }}>
      ${(/** @type {import('../../components/form.js').Binder} */ field) => html`
        <${Text} autofocus ...${field('name', t('Name'))} />
        <${Text} type="email" ...${field('email', t('E-mail'))} help=${t('Optional. Confirmations and links to pay go there.')} />
        <${Text} type="tel" ...${field('phone', t('Phone'))} />
      `}
    <//>
  `;
}
