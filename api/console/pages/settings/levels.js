import { home } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { html } from '../../../browser/lib/ui.js';
import { Code, Rows } from '../../components/inputs.js';
import { Card } from '../../components/page.js';
import { editorPage, FieldCard } from './frame.js';

/** @param {import('./frame.js').Editor} editor */
const Form = ({ field, input }) => html`
  <${FieldCard} title=${t('Customer levels')}>
    <p class="small dim">
      ${t('Promotions and price lists can be limited to levels. They refer to the code, so keep it once it is in use.')}
    </p>
    <${Rows}
      unseen
      ...${field('levels', t('Customer levels'))}
      add=${t('Add a level')}
      blank=${{ code: '', name: '', min_growth: null }}>
      ${(/** @type {number} */ at) => html`
        ${input(`levels/${at}/name`, t('Name'))}
        <${Code} ...${field(`levels/${at}/code`, t('Code'))} />
        ${input(`levels/${at}/min_growth`, t('Points needed'), { placeholder: t('Assigned by staff') })}
      `}
    <//>
  <//>
  <${Card} title=${t('Growth points')}>
    ${input('growth_per_unit', t('Points for each {currency} paid', { currency: home.value }), {
      help: t('Customers earn them while there are levels. A refund takes them back.'),
    })}
  <//>
`;

export default editorPage(Form, '/config/levels');
