// How long guests, invoices and carts keep personal data.

import { t } from '../../../browser/lib/i18n.js';
import { html } from '../../../browser/lib/ui.js';
import { Banner } from '../../components/state.js';
import { editorPage, FieldCard } from './frame.js';

/** @param {import('./frame.js').Editor} editor */
const Form = ({ input }) => html`
  <${FieldCard} title=${t('Data retention')}>
    ${input('invoice_years', t('Years for which invoices name an erased customer'), {
      help: t('From the end of the year of the invoice. Enter what your tax law requires. With 0, the buyer is removed at once.'),
    })}
    ${input('cart_days', t('Days for which abandoned carts keep an e-mail address'), {
      help: t('From 2 to 30, counted from the last change of the cart.'),
    })}
    ${input('dispute_days', t('Days for which card orders keep their proof of delivery'), {
      help: t('For disputes, if customers delete their own account. Counted from the shipment.'),
    })}
    ${input('guest_days', t('Days after which guests are erased'), {
      placeholder: t('Never erase'),
      help: `${t('At least 30, from the last step of their orders. Cover your warranty. Guests with open business stay.')} ${t('Their reviews stay, without names and photos.')}`,
    })}
    <${Banner}
      text=${t(
        'These times also apply to earlier guests, and to customers who are already erased. What they remove cannot be brought back.',
      )}
    />
  <//>
`;

export default editorPage(Form, '/config/privacy');
