// One price list. The API saves its prices separately, so they can be entered once the list exists.

import { send } from '../lib/api.js';
import { currencies, home } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { isInUse } from '../lib/places.js';
import { html } from '../../browser/lib/ui.js';
import { Select } from '../../browser/components/fields.js';
import { Card } from '../components/page.js';
import { LevelsField, NameFields, RulePage, ScheduleFields } from '../components/rule.js';
import { Prices } from '../components/skus.js';

/** @param {{ id: string }} props */
export default function PriceList({ id }) {
  /** @param {Partial<import('../../browser/types').PriceList>} changes @param {number} version */
  const write = async ({ prices, ...terms }, version) => {
    // Terms come first, so that new prices never apply to buyers for whom they are not meant.
    if (Object.keys(terms).length) ({ version } = await send('PATCH', `/price-lists/${id}`, terms, { version }));
    if (prices) await send('PUT', `/price-lists/${id}/prices`, { prices }, { version });
  };
  const blank = { name: '', currency: home.value, customer_levels: [] };
  return html`
    <${RulePage}
      path="/price-lists"
      id=${id}
      list=${t('Price lists')}
      untitled=${t('New price list')}
      needs="catalog:write"
      permanent
      blank=${blank}
      form=${Form}
      write=${write}
    />
  `;
}

/** @param {import('../components/rule.js').RuleForm} form */
const Form = ({ rule, values, field, locked }) => html`
  <fieldset class="beside bare" disabled=${locked}>
    <div class="stack">
      <${Card} title=${t('Details')}>
        <${NameFields} field=${field} />
      <//>
      <${Card} title=${t('Prices')} note=${t('The lowest price that applies is charged.')}>
        <div class="stack">
          ${rule.id ? html`
            <${Prices} graded field=${field} currency=${values.currency} />
          ` : html`
            <p class="small dim">${t('Save the list, then add its prices.')}</p>
          `}
        </div>
      <//>
    </div>
    <aside class="stack">
      <${Card} title=${t('Applies to')}>
        <div class="stack">
          <${LevelsField} addsTiers=${isInUse('AGENTS')} field=${field} />
          <${Select}
            ...${field('currency', t('Currency'))}
            disabled=${values.prices?.length > 0}
            options=${currencies(values.currency)}
          />
        </div>
      <//>
      <${Card} title=${t('Schedule')}>
        <${ScheduleFields} field=${field} />
      <//>
    </aside>
  </fieldset>
`;
