// Where the shop owes tax. Each country sees only the settings that exist there.

import { useResource } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { countries, EU, placeName, regionsOf } from '../../../browser/lib/regions.js';
import { taxPlaceName } from '../../lib/tax-reasons.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Check, Text } from '../../../browser/components/fields.js';
import { Chips, Code, Group, Minor, Moment, Optional, Rows } from '../../components/inputs.js';
import { ScheduleFields, scheduleText } from '../../components/rule.js';
import { FieldCard } from './frame.js';
import { Postcodes } from './postcodes.js';
import { TaxApp } from './rate-app.js';

/** @typedef {import('../../components/form.js').Binder} Binder */

/** Countries whose states or provinces register sellers. */
const FEDERAL = ['US', 'CA'];

/** @param {{ field: Binder, country: string, faults?: { pointer: string }[] }} props */
export function TaxPolicy({ field, country, faults = [] }) {
  const policy = field('policy', '').value;
  const isFederal = FEDERAL.includes(country);
  const postcode = field('policy/home_postcode', t('Your ZIP code'));
  return html`
    <${FieldCard} title=${t('Where you owe tax')}>
      ${(!policy.needs_registration || policy.small_business) && html`
        <${Check}
          look="switch"
          ...${field('policy/small_business', t('Small business without tax'))}
          help=${t('Only if your tax office exempts you. Invoices then give this reason.')}
        />
      `}
      ${policy.small_business && html`
        <div class="grid-2" data-wide>
          <${Moment} ...${field('policy/small_business_from', t('Exempt from'))} />
          <${Moment}
            end
            ...${field('policy/small_business_until', t('Exempt until'))}
            help=${t('When the exemption ends, enter its last day and leave the switch on.')}
          />
        </div>
      `}
      ${field('prices_include_tax', '').value && html`
        <${Check}
          look="switch"
          ...${field('policy/deduct_tax', t('Lower the price of tax-free sales'))}
          help=${t('Exports and exempt buyers pay your price less your country’s tax.')}
        />
      `}
      ${(EU.includes(country) || policy.destination_from) && html`
        <${Moment}
          ...${field('policy/destination_from', t('Charge the rates of other EU countries from'))}
          help=${t(
            'Set the day when you pass the threshold or join the one-stop shop (OSS). Until then, consumers there pay your rate.',
          )}
        />
        <${Minor}
          ...${field('policy/threshold_minor', t('Yearly threshold'))}
          help=${t('You are warned at 80%. Sales outside this shop count too, but Agora cannot see them.')}
        />
      `}
      ${isFederal && html`
        <${Optional}
          ...${field('policy/home_region', t('Your state or province'))}
          none=${t('Choose…')}
          options=${regionsOf(country)}
        />
      `}
      ${country === 'US' && html`
        <${Text}
          ...${postcode}
          onInput=${(/** @type {string} */ code) => postcode.onInput(code || null)}
          help=${t('Its rate applies to goods that buyers collect.')}
        />
      `}
      <${Rows}
        ...${field('policy/collects_in', t('Tax registrations'))}
        help=${
          isFederal
            ? t('A state’s or province’s own sales tax is charged only if you list it here.')
            : t('Countries outside your tax area in which you collect tax. Each also needs a rate below.')
        }
        add=${t('Add a registration')}
        blank=${{ place: isFederal ? country : null }}>
        ${(/** @type {number} */ n) => html`<${Registration} field=${field} at=${`policy/collects_in/${n}`} country=${country} />`}
      <//>
      <${TaxApp} field=${field} />
      <${TaxArea} field=${field} hasFault=${faults.some(one => /^\/policy\/(members|territories)/.test(one.pointer))} />
    <//>
  `;
}

/** @param {{ field: Binder, at: string, country: string }} props */
function Registration({ field, at, country }) {
  const place = field(`${at}/place`, t('Country or region'));
  const own = place.value?.slice(0, 2);
  /** @type {Binder} */
  const inner = (name, label) => field(`${at}/${name}`, label);
  /** @type {import('../../../browser/types').ProposedRegion[]} */
  const proposed = useResource(FEDERAL.includes(own) && '/setup/proposal', { country: own }).data?.tax_regions ?? [];

  /** @param {string | null} region */
  const choose = region => {
    const { value, onInput } = field(at, '');
    onInput({
      ...value,
      place: region ?? own,
      shipping_untaxed: proposed.some(one => one.region === region && one.shipping_untaxed),
    });
  };

  return html`
    <${Optional} ...${place} value=${own} none=${t('Choose…')} options=${countries()} />
    ${(FEDERAL.includes(own) || place.value?.includes('-')) && html`
      <${Optional}
        label=${t('Province or state')}
        value=${place.value === own ? null : place.value}
        onInput=${choose}
        none=${t('All')}
        options=${regionsOf(own)}
      />
    `}
    ${own !== country && html`<${Minor} ...${field(`${at}/order_max_minor`, t('Only for goods up to'))} placeholder=${t('No limit')} />`}
    ${!!(inner('order_max_minor', '').value || inner('other_maxima', '').value?.length) && html`
      <div class="whole">
        <${Rows}
          ...${field(`${at}/other_maxima`, t('The limit in other currencies'))}
          value=${inner('other_maxima', '').value ?? []}
          add=${t('Add a currency')}
          blank=${{ currency: 'GBP' }}>
          ${(/** @type {number} */ n) => html`
            <${Code} ...${field(`${at}/other_maxima/${n}/currency`, t('Currency'))} />
            <${Minor}
              currency=${inner(`other_maxima/${n}/currency`, '').value?.match(/^[A-Z]{3}$/)?.[0]}
              ...${field(`${at}/other_maxima/${n}/order_max_minor`, t('Only for goods up to'))}
            />
          `}
        <//>
      </div>
    `}
    <div class="whole">
      <${Check} ...${field(`${at}/shipping_untaxed`, t('Shipping is not taxed there'))} />
    </div>
    <details class="more whole">
      <summary>
        ${t('Schedule')} · ${scheduleText(field(at, '').value)}
      </summary>
      <${ScheduleFields} field=${inner} />
    </details>
  `;
}

/** Its many long lists are rendered only when it is open. @param {{ field: Binder, hasFault: boolean }} props */
function TaxArea({ field, hasFault }) {
  const [isOpen, setOpen] = useState(false);
  const members = field('policy/members', t('Countries of the tax area'));
  return html`
    <details class="more" open=${isOpen || hasFault} onToggle=${(/** @type {any} */ event) => setOpen(event.target.open)}>
      <summary>${t('Tax area and special territories')}</summary>
      ${(isOpen || hasFault) && html`
        <div class="stack">
          <${Group} ...${members}>
            <div class="line" data-wrap>
              <${Chips} ...${members} name=${taxPlaceName} />
            </div>
          <//>
          <${Optional}
            label=${t('Add a country')}
            none=${t('Choose…')}
            options=${countries().filter(([code]) => !members.value.includes(code))}
            onInput=${(/** @type {string | null} */ code) => code && members.onInput([...members.value, code])}
          />
          <${Rows} ...${field('policy/territories', t('Special territories'))} add=${t('Add a territory')} blank=${{ name: '' }}>
            ${(/** @type {number} */ n) => html`<${Territory} field=${field} at=${`policy/territories/${n}`} />`}
          <//>
        </div>
      `}
    </details>
  `;
}

/** @param {{ field: Binder, at: string }} props */
function Territory({ field, at }) {
  const regions = field(`${at}/regions`, '');
  const like = field(`${at}/counts_as`, t('Taxed like'));
  const options = countries().filter(([code]) => code !== like.value);
  if (like.value) options.unshift([like.value, taxPlaceName(like.value)]);

  return html`
    <${Text} ...${field(`${at}/name`, t('Name'))} />
    <${Optional} ...${field(`${at}/country`, t('Country or region'))} none=${t('Choose…')} options=${countries()} />
    <${Optional} ...${like} none=${t('Outside the tax area')} options=${options} />
    <div class="whole stack" data-gap="s">
      <${Postcodes} field=${field} at=${`${at}/postcodes`} />
      ${regions.value && html`
        <div class="line" data-wrap>
          <${Chips} ...${regions} name=${placeName} />
        </div>
      `}
      <${Check} ...${field(`${at}/goods_only`, t('Not for digital goods'))} />
    </div>
  `;
}
