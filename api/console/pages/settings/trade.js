// How discounts combine.

import { t } from '../../../browser/lib/i18n.js';
import { html } from '../../../browser/lib/ui.js';
import { editorPage, FieldCard } from './frame.js';

/** @param {import('./frame.js').Editor} editor */
const Form = ({ values, input }) => html`
  <${FieldCard} title=${t('Discounts')}>
    <div class="grid-2" data-wide>
      ${input('thresholds', t('Compare a minimum spend with'), {
        options: [
          ['SEQUENTIAL', t('The amount after all earlier discounts')],
          ['PARALLEL', t('The amount before order discounts')],
        ],
        help:
          values.thresholds === 'PARALLEL'
            ? t('An order of 300 gets both “50 off 300” and “30 off 300”.')
            : t('After “50 off 300”, an order of 300 is too small for “30 off 300”.'),
      })}
      ${input('max_total_discount_bps', t('Maximum discount'), {
        help: t('Of an order’s products, for all promotions together.'),
      })}
    </div>
    ${input('full_discounts', t('Discounts can cover the whole order'), {
      help: t('Otherwise discounts leave one cent, which can’t be paid by card.'),
    })}
    ${input('allow_free_orders', t('Allow free orders'), {
      help: t('Discounts can cover the whole order, and buyers can order items priced at 0.'),
    })}
    ${input('release_claimed_coupons', t('Unpaid orders don’t use up public codes'), {
      help: t('A code counts towards its limit only while an order uses it. Claims and cancelled orders don’t count.'),
    })}
  <//>
`;

export default editorPage(Form, '/config/trade');
