import { t } from '../../lib/i18n.js';
import { countries } from '../../lib/regions.js';
import { html } from '../../lib/ui.js';
import { PlaceFields } from '../../components/address.js';
import { Tool } from '../../components/basic.js';
import { AddButton, Percent, Rows } from '../../components/inputs.js';
import { Card } from '../../components/page.js';
import { ScheduleFields, scheduleText } from '../../components/rule.js';
import { Empty } from '../../components/state.js';
import { editorPage, FieldCard } from './frame.js';

const RATE = { country: null, region: null, rate_ppm: null, starts_at: null, ends_at: null };

/** @param {import('./frame.js').Editor} editor */
function Form({ field, input }) {
  const { value: classes, onInput } = field('classes', t('Tax class'));
  const add = html`
    <${AddButton} onClick=${() => onInput([...classes, { code: classes.length ? '' : 'standard', rates: [RATE] }])}>
      ${t('Add a tax class')}
    <//>
  `;
  return html`
    <div class="stack">
      ${[...classes.keys()].map(n => html`
        <${Card}
          key=${n}
          title=${classes[n].code === 'standard' ? t('Standard rate') : classes[n].code || t('Tax class')}
          end=${
            html`<${Tool}
              kind="quiet"
              icon="trash-2"
              label=${t('Remove {name}', { name: classes[n].code })}
              onClick=${() => onInput(classes.toSpliced(n, 1))}
            />`
          }>
          <div class="stack">
            <div class="inputs">
              ${input(`classes/${n}/code`, t('Code'), { autocapitalize: 'none', placeholder: 'reduced' })}
            </div>
            <${Rows} unseen ...${field(`classes/${n}/rates`, t('Tax rate'))} add=${t('Add a rate')} blank=${RATE}>
              ${(/** @type {number} */ at) => html`<${Rate} field=${field} at=${`classes/${n}/rates/${at}`} />`}
            <//>
          </div>
        <//>
      `)}
      ${classes.length ? html`
        <div>${add}</div>
      ` : html`
        <${Card}>
          <${Empty} icon="landmark" title=${t('No tax is calculated')} action=${add} />
        <//>
      `}
    </div>
    <div class="stack">
      <${FieldCard} title=${t('Prices')}>
        ${input('prices_include_tax', t('Prices include tax'), { help: t('Otherwise it is added at checkout.') })}
        ${input('tax_calculation', t('Round tax'), {
          options: [
            ['LINE_ITEM_LEVEL', t('Once per line')],
            ['UNIT_PRICE_LEVEL', t('For each unit')],
            ['RATE_LEVEL', t('Once per tax rate')],
          ],
        })}
        ${input('country', t('Country of the shop'), {
          options: countries(),
          help: t('Buyers see its tax and shipping fees until they enter an address.'),
        })}
      <//>
      <${Card} title=${t('Which rate applies')}>
        <div class="stack small dim" data-gap="s">
          <p>${t('Products are in the class “standard” unless you choose another on their page.')}</p>
          <p>${t('An order gets the rate of its province, otherwise of its country, otherwise the one for anywhere.')}</p>
        </div>
      <//>
    </div>
  `;
}

/** @param {{ field: import('../../components/form.js').Binder, at: string }} props */
function Rate({ field, at }) {
  const { value, fault } = field(at, '');
  /** @type {typeof field} */
  const own = (name, label) => field(`${at}/${name}`, label);
  return html`
    <${PlaceFields} field=${field} at=${at} open />
    <${Percent} places=${4} ...${own('rate_ppm', t('Tax rate'))} ...${(fault && { fault })} />
    <details class="more whole" open=${!!(value.starts_at || value.ends_at) || undefined}>
      <summary>
        ${t('Schedule')} · ${scheduleText(value)}
      </summary>
      <${ScheduleFields} field=${own} />
    </details>
  `;
}

export default editorPage(Form, '/config/tax', '/config/trade');
