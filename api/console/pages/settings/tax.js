import { t } from '../../../browser/lib/i18n.js';
import { countries } from '../../../browser/lib/regions.js';
import { href } from '../../../browser/lib/router.js';
import { taxPlaceName, taxRateText } from '../../lib/tax-reasons.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { PlaceFields } from '../../components/address.js';
import { Tool } from '../../../browser/components/basic.js';
import { taxClassName } from '../../components/choices.js';
import { Check, Text } from '../../../browser/components/fields.js';
import { AddButton, Optional, Percent, Rows } from '../../components/inputs.js';
import { Card } from '../../components/page.js';
import { ScheduleFields, scheduleText } from '../../components/rule.js';
import { Empty } from '../../components/state.js';
import { editorPage, FieldCard } from './frame.js';
import { MovedCountry } from './country-preview.js';
import { TaxPolicy } from './tax-policy.js';
import { TaxTables } from './tax-tables.js';

/** @typedef {import('../../components/form.js').Binder} Binder */

const RATE = { country: null, region: null, rate_ppm: null, starts_at: null, ends_at: null };
/** A class with more rates first shows only those of the shop's own places. */
const RATES_SHOWN = 4;

/** @param {import('./frame.js').Editor} editor */
function Form({ field, input, problem }) {
  const { value: classes, onInput } = field('classes', t('Tax class'));
  const policy = field('policy', t('Where you owe tax')).value;
  const country = field('country', t('Country of the shop')).value;
  /** @type {string[]} */
  const places = policy?.collects_in.map((/** @type {{ place?: string }} */ one) => one.place ?? '') ?? [];
  const hasZipCodes = policy && [country, ...places].some(place => place.startsWith('US'));
  const add = html`
    <${AddButton} onClick=${() => onInput([...classes, { code: classes.length ? '' : 'standard', rates: [RATE] }])}>
      ${t('Add a tax class')}
    <//>
  `;
  return html`
    <div class="stack">
      ${policy && html`<${MovedCountry} />`}
      ${policy && html`<${TaxPolicy} field=${field} country=${country} faults=${problem?.body?.errors} />`}
      ${hasZipCodes && html`<${TaxTables} places=${places} />`}
      ${[...classes.keys()].map(n => html`
        <${Card}
          key=${n}
          title=${taxClassName(classes[n].code) || t('Tax class')}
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
            ${policy && html`<${Check} ...${field(`classes/${n}/digital`, t('Digital goods, taxed at the billing address'))} />`}
            ${policy && html`<${Check} ...${field(`classes/${n}/on_site`, t('Services on site, taxed at the shop'))} />`}
            <${Rates}
              key=${classes.length}
              field=${field}
              at=${`classes/${n}/rates`}
              own=${[country, policy?.home_region, ...places]}
            />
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
          ${policy && html`
            <p>${t('Your settings decide first whether a sale is taxed, and in which place. Each order shows the reason.')}</p>
          `}
          <p>
            <a class="link" href=${href('/settings/country')}>
              ${t('Apply your country’s current rates and rules')}
            </a>
          </p>
        </div>
      <//>
    </div>
  `;
}

/** @param {{ field: Binder, at: string, own: string[] }} props `own` are the places whose rates are shown at first. */
function Rates({ field, at, own }) {
  const { value, onInput, ...group } = field(at, t('Tax rate'));
  /** @type {import('../../../browser/types').TaxSettings['classes'][number]['rates'] & {}} */
  const rates = value;
  const placeOf = (/** @type {number} */ n) => rates[n].region ?? rates[n].country ?? '';
  const all = [...rates.keys()];
  const [folded, setFolded] = useState(() =>
    all.filter(n => all.length > RATES_SHOWN && placeOf(n) && !own.includes(placeOf(n))),
  );
  const shown = all.filter(n => !folded.includes(n) || field(`${at}/${n}`, '').fault);
  const others = all
    .filter(n => !shown.includes(n))
    .map(n => [String(n), `${taxPlaceName(placeOf(n))} · ${taxRateText(rates[n].rate_ppm)}`]);

  /** @param {number[]} next the shown positions, with one more or one less */
  const change = next => {
    const removed = shown.find(n => !next.includes(n));
    if (removed === undefined) return onInput([...rates, RATE]);

    setFolded(folded.filter(n => n !== removed).map(n => (n > removed ? n - 1 : n)));
    onInput(rates.toSpliced(removed, 1));
  };

  return html`
    <${Rows}
      unseen
      ...${group}
      value=${shown}
      onInput=${change}
      add=${t('Add a rate')}
      help=${
        !rates.length &&
        t('Without any rate, this class is tax-free in your country. One for digital goods or services has the standard rates.')
      }>
      ${(/** @type {number} */ n) => html`<${Rate} field=${field} at=${`${at}/${shown[n]}`} />`}
    <//>
    ${others.length > 0 && html`
      <${Optional}
        label=${t('{n} more rate|{n} more rates', { n: others.length })}
        none=${t('Choose one to edit')}
        options=${others.toSorted((left, right) => left[1].localeCompare(right[1]))}
        onInput=${(/** @type {string | null} */ chosen) => setFolded(folded.filter(n => String(n) !== chosen))}
      />
    `}
  `;
}

/** The taxes that make up a rate, as in Canada. @param {{ own: Binder }} props */
function Components({ own }) {
  const bound = own('components', t('Parts of the rate'));
  return html`
    <div class="whole">
      <${Rows} ...${bound} value=${bound.value ?? []} add=${t('Add a part')} blank=${{ name: '' }}>
        ${(/** @type {number} */ n) => html`
          <${Text} ...${own(`components/${n}/name`, t('Name'))} />
          <${Percent} places=${4} ...${own(`components/${n}/rate_ppm`, t('Tax rate'))} />
          <div class="whole">
            <${Check} ...${own(`components/${n}/needs_registration`, t('Only with a registration there'))} />
          </div>
        `}
      <//>
    </div>
  `;
}

/** @param {{ field: Binder, at: string }} props */
function Rate({ field, at }) {
  const { value, fault } = field(at, '');
  /** @type {typeof field} */
  const own = (name, label) => field(`${at}/${name}`, label);
  return html`
    <${PlaceFields} field=${field} at=${at} open />
    <${Percent} places=${4} ...${own('rate_ppm', t('Tax rate'))} ...${(fault && { fault })} />
    ${(value.components || (value.country === 'CA' && field('policy', '').value)) && html`<${Components} own=${own} />`}
    <details class="more whole" open=${!!(value.starts_at || value.ends_at) || undefined}>
      <summary>
        ${t('Schedule')} · ${scheduleText(value)}
      </summary>
      <${ScheduleFields} field=${own} />
    </details>
  `;
}

export default editorPage(Form, '/config/tax', '/config/trade');
