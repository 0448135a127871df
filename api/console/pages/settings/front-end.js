// A storefront on another host: the sites that may call the API, and where links in messages lead.

import { t } from '../../../browser/lib/i18n.js';
import { isInUse } from '../../lib/places.js';
import { html } from '../../../browser/lib/ui.js';
import { Text } from '../../../browser/components/fields.js';
import { Rows } from '../../components/inputs.js';
import { editorPage, FieldCard } from './frame.js';

/** The name, the label and an example of each link. */
const links = () => [
  ['home', t('Home page'), '/'],
  ['order', t('Order'), '/orders/{order_no}#{token}'],
  ['product', t('Product'), '/products/{slug}'],
  ['page', t('Page of the shop'), '/pages/{slug}'],
  ['account', t('Customer account'), '/account'],
  ['password', t('Choose a password'), '/password#{token}'],
  ['verify_email', t('Confirm an e-mail address'), '/verify#{token}'],
  ['change_email', t('Change an e-mail address'), '/email#{token}'],
  ['guest_orders', t('Orders of a guest'), '/orders#{token}'],
  ['restock_confirm', t('Confirm a stock reminder'), '/notify#{token}'],
  ['restock_stop', t('Stop stock reminders'), '/stop#{token}'],
  ['subscribe', t('Confirmation of a subscription'), '/subscribe#{token}'],
  ['unsubscribe', t('Unsubscribe'), '/unsubscribe#{token}'],
  ['restore_cart', t('Cart reminder'), '/restore#{token}'],
  ['agent', t('Agent portal'), '/agent'],
];

/** @param {import('./frame.js').Editor} editor */
const Form = ({ field, values }) => html`
  <div class="stack">
    <${FieldCard} title=${t('Own front end')}>
      <${Rows}
        ...${field('origins', t('Sites that may use the API'))}
        help=${t('Only for a storefront that a developer has built on another host.')}
        add=${t('Add a site')}
        blank="">
        ${(/** @type {number} */ at) => html`
          <${Text}
            unseen
            type="url"
            placeholder="https://www.shop.example"
            ...${field(`origins/${at}`, t('Site {n}', { n: at + 1 }))}
          />
        `}
      <//>
    <//>
    <${FieldCard} title=${t('Links in messages')} foot=${t('An empty field keeps the built-in page.')}>
      ${links()
        .filter(([name]) => name !== 'agent' || isInUse('AGENTS') || values.links?.agent)
        .map(([name, label, path]) => html`
          <${Text}
            key=${name}
            type="url"
            placeholder=${(values.origins[0] || 'https://www.shop.example') + path}
            ...${field(`links/${name}`, label)}
          />
        `)}
    <//>
  </div>
`;

export default editorPage(Form, '/config/front-end');
