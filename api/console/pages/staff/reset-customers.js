// Names the customers as whom somebody who was disabled or has got another role can still sign in.

import { readableEmail } from '../../../browser/lib/email.js';
import { t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { html } from '../../../browser/lib/ui.js';
import { Dialog } from '../../../browser/components/dialog.js';

/** @param {{ name: string, customers: import('../../../browser/types').ResetCustomer[], onClose: () => void }} props */
export const ResetCustomers = ({ name, customers, onClose }) => html`
  <${Dialog} title=${t('{name} may know these customers’ passwords', { name })} onClose=${onClose}>
    <div class="stack">
      <p>${customers.length ? t('Set a new password for each of them, and pass it on to the customer.') : t('None')}</p>
      ${customers.map(({ id, email }) => html`
        <a class="cut" key=${id} target="_blank" href=${href(`/customers/${id}`)}>
          ${readableEmail(email)}
        </a>
      `)}
    </div>
  <//>
`;
