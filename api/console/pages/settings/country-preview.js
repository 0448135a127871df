// Shows what a country's file would change, and applies it.

import { send, useResource } from '../../lib/api.js';
import { home, money, number, time } from '../../../browser/lib/format.js';
import { comma, t } from '../../../browser/lib/i18n.js';
import { placeName } from '../../../browser/lib/regions.js';
import { taxPlaceName } from '../../lib/tax-reasons.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { useQuote } from '../../components/bill.js';
import { useWrite } from '../../components/edit.js';
import { Check } from '../../../browser/components/fields.js';
import { Choices, Optional } from '../../components/inputs.js';
import { ActionDialog } from '../../components/overlay.js';
import { Banner, Loading } from '../../components/state.js';
import { roleNames } from '../shop/page-words.js';
import { CountryNotes } from './country-notes.js';

/** @typedef {import('../../../browser/types').CountryDifference} Difference */

/** More rates than these are folded. */
const OPEN_RATES_MAX = 8;

/** @returns {Record<string, string>} */
export const ruleNames = () => ({
  withdrawal: t('Right of withdrawal'),
  days: t('Days to withdraw'),
  return_days: t('Days to send the goods back'),
  refunds_shipping: t('A full withdrawal refunds standard shipping'),
  ends_on_working_day: t('Periods do not end on a weekend'),
  holidays: t('Public holidays on which no period ends'),
  exceptions_need_confirmation: t('Buyers confirm excepted products at checkout'),
  prior_price_days: t('Days for the lowest prior price'),
  unit_prices: t('Prices per kilogram, litre or metre'),
  price_note: t('Note on tax and shipping'),
  tax_name: t('Tax'),
  delivery_times: t('Delivery times are required'),
  product_safety: t('Manufacturers are required'),
  required_pages: t('Required legal pages'),
  confirmation_pages: t('Texts in the order confirmation'),
  guarantee_notice: t('The notice on the legal guarantee is required'),
  rounding: t('Rounding'),
  tax_calculation: t('Tax is rounded'),
  members: t('Countries of the tax area'),
  territories: t('Territories with other rules'),
  collects_in: t('You also collect tax in'),
  needs_registration: t('Tax only in states where you are registered'),
  home_region: t('Province or state'),
  destination_from: t('Rates of the buyer’s country from'),
  threshold_minor: t('Warn about sales to other member states above'),
  small_business: t('I am a small business that charges no tax'),
  fees_like_goods: t('Tax the fee like the goods'),
  deduct_tax: t('Tax-free sales cost the net price'),
});

/** @returns {Record<string, string>} */
const valueNames = () => ({
  ...roleNames(),
  HALF_UP: t('Up: 0.5 becomes 1'),
  HALF_DOWN: t('Down: 0.5 becomes 0'),
  HALF_EVEN: t('To even: 0.5 becomes 0, 1.5 becomes 2'),
  LINE_ITEM_LEVEL: t('for each line'),
  UNIT_PRICE_LEVEL: t('for each unit'),
  RATE_LEVEL: t('for each rate'),
});

/** @param {Difference} difference */
function nameOf({ setting }) {
  const [group, name, place] = setting.split('/');
  if (group === 'rates') return `${taxPlaceName(place)} · ${name}`;
  return group === 'classes' ? `${t('Tax class')} ${name}` : (ruleNames()[name] ?? name);
}

/** @param {string} at */
const day = at => time(at, { dateStyle: 'medium' });

/** @param {string} setting @param {any} value @returns {string} */
function textOf(setting, value) {
  if (value === null || value.length === 0) return '–';
  if (Array.isArray(value)) return value.map(item => textOf(setting, item)).join(comma());
  if (typeof value === 'boolean') return value ? t('yes') : t('no');
  if (setting.startsWith('classes/')) return value.digital ? t('digital goods') : t('physical goods');
  if (setting.startsWith('rates/')) {
    const rate = number(value.rate_ppm / 1e6, { style: 'percent', maximumFractionDigits: 4 });
    const period = [value.starts_at, value.ends_at].map(at => (at ? day(at) : '…'));
    return value.starts_at || value.ends_at ? `${rate} (${period.join(' – ')})` : rate;
  }
  if (setting.endsWith('_minor')) return money({ amount: value, currency: home.value });
  if (setting.endsWith('_from')) return day(value);
  if (typeof value !== 'object') return valueNames()[value] ?? String(value);
  if (value.name || value.place) return value.name ?? placeName(value.place);

  const names = ruleNames();
  const parts = Object.keys(names).filter(name => value[name]);
  return parts.map(name => (value[name] === true ? names[name] : `${names[name]}: ${value[name]}`)).join(' · ');
}

/** @param {Difference} difference */
function changeOf({ setting, current, proposed }) {
  const before = textOf(setting, current);
  return `${before === '–' ? '' : `${before} → `}${textOf(setting, proposed)}`;
}

/** @param {{ of: Difference[] }} props */
const Changes = ({ of }) => html`
  <ul class="stack small" data-gap="s">
    ${of.map(one => html`
      <li key=${one.setting}>
        <b class="strong">${nameOf(one)}</b> <span class="dim">${changeOf(one)}</span>
      </li>
    `)}
  </ul>
`;

/** @param {{ file?: object, onClose: () => void }} props Without `file`, the built-in one is used. */
export function CountryPreview({ file, onClose }) {
  const [region, setRegion] = useState(/** @type {string | null} */ (null));
  const [replace, setReplace] = useState(/** @type {string[]} */ ([]));
  const [answers, setAnswers] = useState(/** @type {Record<string, boolean>} */ ({}));
  const { busy, problem, run } = useWrite(onClose);
  const tax = useResource('/config/tax').data;
  /** @type {import('../../../browser/types').ProposedRegion[]} */
  const regions = useResource(!!tax && !tax.policy?.home_region && '/setup/proposal').data?.tax_regions ?? [];

  const preview = useQuote('/setup/country?dry_run=true', { file, region, ...answers });
  const shown = /** @type {import('../../../browser/types').AppliedCountry | undefined} */ (
    /** @type {unknown} */ (preview.quote)
  );
  const differences = shown?.differences ?? [];
  const changes = differences.filter(one => !one.is_kept);
  const kept = differences.filter(one => one.is_kept);
  const rates = changes.filter(one => /^(rates|classes)/.test(one.setting));
  const fault = preview.error?.body?.errors?.[0]?.message;
  const isChanged = (/** @type {string} */ setting) => changes.some(one => one.setting === setting);
  /** @param {string} name @param {string} label @param {boolean} preset */
  const question = (name, label, preset) => html`
    <${Check}
      label=${label}
      value=${answers[name] ?? preset}
      onInput=${(/** @type {boolean} */ value) => setAnswers({ ...answers, [name]: value })}
    />
  `;

  return html`
    <${ActionDialog}
      size="l"
      title=${t('Apply the country’s rules')}
      note=${t('They apply to new orders. Existing orders and invoices stay as they are.')}
      verb=${t('Apply the rules')}
      ready=${!!shown && !preview.busy && (!regions.length || !!region)}
      problem=${problem ?? (!fault && preview.error)}
      onRun=${() => run(() => send('POST', '/setup/country', { file, region, replace, ...answers }), t('The rules are applied'))}
      ...${{ busy, onClose }}>
      ${fault && html`<${Banner} tone="bad" text=${t('This file cannot be applied.')} detail=${fault} />`}
      ${!shown && !preview.error && html`<${Loading} />`}
      ${regions.length > 0 && html`
        <${Optional}
          label=${t('Province or state')}
          none=${t('Choose…')}
          options=${regions.map(one => [one.region, placeName(one.region)])}
          value=${region}
          onInput=${setRegion}
        />
      `}
      ${shown &&
        tax &&
        !tax.policy &&
        !isChanged('policy/needs_registration') &&
        question('small_business', ruleNames().small_business, false)}
      ${isChanged('policy/members') &&
        !tax?.policy?.members.length &&
        question(
          'destination_rates',
          t('I charge the rates of buyers’ countries (one-stop shop)'),
          isChanged('policy/destination_from'),
        )}
      ${isChanged('classes/digital') && html`
        <p class="small warn">
          ${t('Variants without shipping are taxed as digital goods. For services on site, add a tax class and mark it so.')}
        </p>
      `}
      ${isChanged('consumer/prior_price_days') && html`
        <p class="small warn">${t('Sales that have run for long, or that followed a rise, can lose their crossed-out prices.')}</p>
      `}
      ${shown && !differences.length && html`<p>${t('Your settings equal the file.')}</p>`}
      ${changes.length > rates.length && html`<${Changes} of=${changes.filter(one => !rates.includes(one))} />`}
      ${rates.length > 0 && html`
        <details class="more" open=${rates.length <= OPEN_RATES_MAX || rates.some(one => one.current)}>
          <summary class="small strong">${t('Tax classes and rates: {count}', { count: rates.length })}</summary>
          <${Changes} of=${rates} />
        </details>
      `}
      ${kept.length > 0 && html`
        <${Choices}
          label=${t('Your own values stay, unless you tick them')}
          options=${kept.map(one => [one.setting, nameOf(one), changeOf(one)])}
          value=${replace}
          onInput=${setReplace}
        />
      `}
      ${shown && html`<${CountryNotes} sources=${shown.sources} omits=${shown.omits} />`}
    <//>
  `;
}

/** Opens the preview while the shop has the rules of its former country. */
export function MovedCountry() {
  const applied = useResource('/setup/country').data;
  const country = useResource('/config/trade').data?.country;
  const [declined, decline] = useState('');
  const hasMoved = applied?.has_update && applied.country && country && placeName(applied.country) !== placeName(country);
  return hasMoved && declined !== country ? html`<${CountryPreview} onClose=${() => decline(country)} />` : null;
}
