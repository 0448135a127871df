import { t } from '../../../browser/lib/i18n.js';
import { html } from '../../../browser/lib/ui.js';
import { BuyerLimits, Countries } from './buyer-limits.js';
import { editorPage, FieldCard } from './frame.js';

/** @param {import('./frame.js').Editor} editor */
const Form = ({ values, field, input }) => html`
  <div class="stack">
    <${FieldCard} title=${t('Online shop')}>
      ${input('public_checkout', t('Buyers can register and order'), {
        help: t('Otherwise the shop only shows products, and orders come from staff and programs.'),
      })}
      <${Countries} ...${{ values, field }} />
    <//>
    <${BuyerLimits} input=${input} />
  </div>
  <${FieldCard} title=${t('Deadlines')}>
    ${input('confirm_overtime', t('Complete shipped orders after'), { help: t('Unless the buyer confirms receipt earlier.') })}
    ${input('finish_overtime', t('Close completed orders after'), {
      help: !values.finish_overtime && t('If empty: 7 days, but simple wallet orders are never closed.'),
    })}
  <//>
`;

export default editorPage(Form, '/config/checkout');
