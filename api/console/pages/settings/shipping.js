// Shipping methods, which buyers choose, and the templates from which their fees are calculated.

import { get, send, useList } from '../../lib/api.js';
import { currencies, home, money, number } from '../../../browser/lib/format.js';
import { deliveryTime, OWN_DELIVERY } from '../../../browser/lib/fulfilment.js';
import { comma, t } from '../../../browser/lib/i18n.js';
import { EU, placeName } from '../../../browser/lib/regions.js';
import { may } from '../../lib/session.js';
import { html, useRef, useState } from '../../../browser/lib/ui.js';
import { PlaceFields } from '../../components/address.js';
import { Icon, Tool } from '../../../browser/components/basic.js';
import { useSetting, useTaxClasses } from '../../components/choices.js';
import { FormDialog } from '../../components/dialog-form.js';
import { Check, Select, Text } from '../../../browser/components/fields.js';
import { useDraft } from '../../components/form.js';
import { AddButton, Chips, Count, Group, Minor, Rows } from '../../components/inputs.js';
import { Menu } from '../../components/menu.js';
import { Card, Pairs, UnloadedCard } from '../../components/page.js';
import { RemoveRule, RuleBadge } from '../../components/rule.js';
import { CarrierField } from '../../components/shipping.js';
import { Banner } from '../../components/state.js';
import { ConditionEditor } from '../conditions/editor.js';
import { SettingsPage } from './frame.js';
import { Postcodes } from './postcodes.js';
import { ShippingApp } from './rate-app.js';

/** @typedef {import('../../../browser/types').ShippingTemplate} Template */
/** @typedef {import('../../../browser/types').ShippingMethod} Method */
/** @typedef {import('../../components/form.js').Binder} Binder */

export default function Shipping() {
  const reads = [useList('/shipping-methods'), useList('/shipping-templates')];
  const [methods, templates] = /** @type {[Method[]?, Template[]?]} */ (reads.map(read => read.data?.data));
  const error = reads[0].error ?? reads[1].error;
  const [dialog, show] = useState(/** @type {any} */ (null));
  const close = () => show(null);
  const country = useSetting('/config/trade')?.country;
  const likeGoods = useSetting('/config/tax')?.policy?.fees_like_goods ?? true;
  const mayWrite = may('settings:write');
  if (!methods || !templates)
    return html`
      <${SettingsPage} path="/shipping-methods">
        <${UnloadedCard} error=${error} />
      <//>
    `;
  const usersOf = (/** @type {Template} */ { id }) => methods.filter(one => one.template_id === id);
  const templateOf = (/** @type {Method} */ { template_id }) => templates.find(({ id }) => id === template_id);
  /** A template has no name of its own. @param {Template} one */
  const nameOf = one =>
    usersOf(one)
      .map(({ name }) => name)
      .join(comma()) || one.code;
  const editFlat = (/** @type {object} */ props) => show(html`<${EditFlatFee} ...${props} onClose=${close} />`);
  /** @param {Method} [old] */
  const editMethod = old => {
    const template = old && templateOf(old);
    if (template && isFlat(template) && usersOf(template).length === 1) return editFlat({ old, template });
    const options = templates.map(one => [one.id, nameOf(one), one.currency]);
    show(html`<${EditMethod} old=${old} code=${freeCode('METHOD', methods)} templates=${options} onClose=${close} />`);
  };
  /** @param {Template} [old] */
  const editTemplate = old => show(html`<${EditTemplate} ...${{ old, likeGoods }} code=${freeCode('FEES', templates)} onClose=${close} />`);
  return html`
    <${SettingsPage} path="/shipping-methods">
      <${RemotePlaces} country=${country} templates=${templates} />
      <${Card}
        flush
        title=${t('Shipping methods')}
        note=${t('Buyers choose one at checkout.')}
        end=${mayWrite && html`<${AddButton} onClick=${() => editFlat({ country })}>${t('Add a flat fee')}<//>`}>
        ${!methods.length && html`
          <p class="card-part small dim">${t('There is no shipping method yet. A flat fee is the quickest start.')}</p>
        `}
        ${methods.map(one => html`
          <div class="card-part line" data-gap="l" key=${one.id}>
            <${Icon} name="truck" />
            <span class="two-lines">
              <b class="strong">${one.name}</b>
              <small class="faint">${one.app ? `${t('Fee from an app')} · ${one.app.service}` : summary(templateOf(one))}</small>
            </span>
            <span class="end">
              <${RuleBadge} of=${one} />
            </span>
            ${mayWrite && html`<${Tool} kind="quiet" icon="pencil" label=${t('Edit {name}', one)} onClick=${() => editMethod(one)} />`}
          </div>
        `)}
      <//>
      <${Card}
        flush
        title=${t('Fee templates')}
        note=${t('by destination, and by weight or quantity')}
        foot=${
          mayWrite &&
          templates.length > 0 && html`<${AddButton} onClick=${() => editMethod()}>${t('Add a method with a template')}<//>`
        }
        end=${mayWrite && html`<${AddButton} onClick=${() => editTemplate()}>${t('Add')}<//>`}>
        ${templates.map(one => html`
          <div class="card-part stack zones" data-gap="s" key=${one.id}>
            <div class="line">
              <b class="strong cut">${nameOf(one)}</b>
              ${!usersOf(one).length && html`<span class="small faint">${t('No method uses it yet')}</span>`}
              ${mayWrite && html`
                <span class="end line">
                  <${Tool}
                    kind="quiet"
                    icon="trash-2"
                    label=${t('Remove {name}', { name: templateLabel(nameOf(one)) })}
                    onClick=${() => show(html`<${RemoveRule} path=${`/shipping-templates/${one.id}`} of=${one} onClose=${close} />`)}
                  />
                  <${Tool}
                    kind="quiet"
                    icon="pencil"
                    label=${t('Edit {name}', { name: templateLabel(nameOf(one)) })}
                    onClick=${() => editTemplate(one)}
                  />
                </span>
              `}
            </div>
            <${Pairs}
              of=${one.zones.map(zone => [zone.regions.map(regionName).join(comma()) + somePostcodes(zone), feeText(one, zone)])}
            />
          </div>
        `)}
      <//>
      ${dialog}
    <//>
  `;
}

/** @param {string} name */
const templateLabel = name => `${t('Fee template')} ${name}`;

/** @param {Template} template */
const isFlat = ({ zones }) => zones.length === 1 && !zones[0].step && !zones[0].postcodes;

/** @param {string[]} codes */
const someRegions = codes =>
  codes.length > 3
    ? `${regionName(codes[0])} ${t('and {n} more', { n: codes.length - 1 })}`
    : codes.map(regionName).join(comma());

/** @param {Template['zones'][number]} zone */
const somePostcodes = ({ postcodes = [] }) =>
  postcodes.length ? ` (${postcodes.slice(0, 3).join(comma())}${postcodes.length > 3 ? ' …' : ''})` : '';

/** @param {Template} [template] */
const summary = template =>
  template?.zones.map(zone => `${feeText(template, zone)} · ${someRegions(zone.regions)}${somePostcodes(zone)}`).join('; ');

/** Returns a code that no rule has. There are more numbers than rules. @param {string} start @param {{ code: string }[]} rules */
const freeCode = (start, rules) =>
  Array.from({ length: rules.length + 1 }, (_, n) => `${start}-${n + 1}`).find(code => rules.every(one => one.code !== code));

/** @param {string} code */
const regionName = code => (code === '*' ? t('Anywhere else') : placeName(code));

/** Names the tax territories whose addresses have the shop's country. @param {{ country?: string, templates: Template[] }} props */
function RemotePlaces({ country = '', templates }) {
  /** @type {{ name: string, country: string, postcodes?: string[] }[]} */
  const territories = useSetting('/config/tax')?.policy?.territories ?? [];
  const remote = territories.filter(one => one.country === country && one.postcodes);
  const hasOverseas = ['AU', 'ES', 'FR', 'GB', 'NO'].includes(country);
  const inclusive = templates.filter(one => !(hasOverseas && one.overseas_apart));
  const zones = inclusive.flatMap(one => one.zones).filter(zone => zone.regions.includes(country));
  if (!remote.length || !zones.length || zones.some(zone => zone.postcodes)) return null;

  const places = remote.map(one => `${one.name} (${one.postcodes?.join(comma())})`).join(comma());
  return html`
    <${Banner}
      tone="warn"
      text=${t(
        'Your domestic fee and delivery time also apply to {places}. To change that, add a zone with their postal codes to the fee template.',
        { places },
      )}
    />
  `;
}

function useFeeNote() {
  const policy = useSetting('/config/tax')?.policy;
  const hasTax = useSetting('/config/trade')?.prices_include_tax && !policy?.small_business;
  return hasTax && policy?.deduct_tax ? t('Include your tax. It is taken out for exports.') : undefined;
}

/** @param {Template} template @param {Template['zones'][number]} zone */
function feeText({ by, currency }, { first, first_fee_minor, step, step_fee_minor, free_over_minor, never_free, ...zone }) {
  if (zone.no_delivery) return t('No delivery');

  const fee = (/** @type {number | null | undefined} */ amount) => money({ amount: amount ?? 0, currency });
  const size = (n = 0) => (by === 'WEIGHT' ? `${number(n)} g` : t('{n} unit|{n} units', { n }));
  return [
    step
      ? t('{fee} up to {size}, then {more} per {step}', {
          fee: fee(first_fee_minor),
          size: size(first),
          more: fee(step_fee_minor),
          step: size(step),
        })
      : fee(first_fee_minor),
    free_over_minor && `${t('Free from')} ${fee(free_over_minor)}`,
    never_free && t('Never free, even with a promotion'),
    zone.delivery_days && deliveryTime(zone.delivery_days),
  ]
    .filter(Boolean)
    .join(' · ');
}

/** Returns the write that creates or changes an item of a list. @param {string} path */
const saveIn =
  path =>
  (/** @type {any} */ { id, version, log_index, created_at, updated_at, ...body }) =>
    id ? send('PATCH', `${path}/${id}`, body, { version }) : send('POST', path, body);

/** The API removes postcodes and delivery times only if a request names them. @param {any} template */
export function saveTemplate({ zones, ...template }) {
  const complete = (/** @type {any} */ { postcodes = [], no_delivery, delivery_days: days, ...zone }) => {
    const max = days?.max ?? days?.min ?? null;
    const exclusion = no_delivery && postcodes.length > 0 && { no_delivery, first_fee_minor: zone.first_fee_minor ?? 0 };
    return { ...zone, ...exclusion, postcodes, delivery_days: max === null ? null : { min: days.min ?? max, max } };
  };
  return saveIn('/shipping-templates')({ ...template, zones: zones.map(complete) });
}

/** @param {Binder} field @param {number} at the position of the zone */
export const dayFields = (field, at) => html`
  <div class="grid-2 whole">
    <${Count} ...${field(`zones/${at}/delivery_days/min`, t('Earliest delivery'))} help=${t('In working days.')} />
    <${Count} ...${field(`zones/${at}/delivery_days/max`, t('Latest delivery'))} />
  </div>
`;

/** @param {Binder} field */
const nameField = field => html`<${Text} autofocus ...${field('name', t('Name'))} help=${t('Shown to buyers in the cart.')} />`;

/** @param {Binder} field @param {boolean} hasStatus @param {string} [currency] */
const carrierFields = (field, hasStatus, currency) => html`
  <div class="grid-2">
    <${CarrierField} ...${field('carrier', t('Carrier'))} />
    ${hasStatus && html`
      <${Select}
        ...${field('status', t('Status'))}
        options=${[
          ['ACTIVE', t('Live')],
          ['PAUSED', t('Paused')],
        ]}
      />
    `}
  </div>
  <${Check}
    ...${field('pick_up', t('Buyers collect the goods'))}
    help=${t('With your country’s rules, they pay your own tax, wherever they live.')}
  />
  <${ConditionEditor}
    place="SHIPPING_METHOD"
    currency=${currency}
    ...${field('condition', t('Only if'))}
    help=${t('A condition on products must be true for every item in the parcel.')}
  />
  ${hasStatus && html`<${ShippingApp} field=${field} />`}
`;

/** @param {{ old?: Method, code: string, templates: string[][], onClose: () => void }} props */
const EditMethod = ({ old, code, templates, onClose }) => html`
  <${FormDialog}
    title=${t('Shipping method')}
    initial=${old ?? { code, template_id: templates.at(-1)?.[0], carrier: OWN_DELIVERY, status: 'ACTIVE' }}
    required=${['name', 'carrier']}
    write=${saveIn('/shipping-methods')}
    onClose=${onClose}>
    ${(/** @type {Binder} */ field) => html`
      ${nameField(field)}
      <${Select} ...${field('template_id', t('Fee template'))} options=${templates} />
      ${carrierFields(field, true, templates.find(([id]) => id === field('template_id', '').value)?.[2])}
    `}
  <//>
`;

/**
 * A method and its own template with one fee, in one form.
 * @param {{ old?: Method, template?: Template, country?: string, onClose: () => void }} props
 */
function EditFlatFee({ old, template, country = '*', onClose }) {
  const feeNote = useFeeNote();
  // If the second write fails, the next attempt builds on the first.
  const saved = useRef(template);
  const created = useRef(/** @type {Method | undefined} */ (undefined));
  /** @param {any} values */
  const write = async ({ zones: [zone], pick_up, condition, ...method }) => {
    const { regions, first_fee_minor: fee_minor, free_over_minor } = zone;
    if (!old && !created.current) {
      created.current = await send('POST', '/shipping-methods/flat', { ...method, regions, fee_minor, free_over_minor });
      if (!zone.delivery_days && !pick_up && !condition) return;
      // It must not stay open to everybody if its condition is rejected.
      if (condition) created.current = await saveIn('/shipping-methods')({ ...created.current, status: 'PAUSED' });
    }

    const { id, version } = saved.current ?? (await get(`/shipping-templates/${created.current?.template_id}`)).body;
    saved.current = await saveTemplate({ id, version, zones: [zone] });
    await saveIn('/shipping-methods')({ ...created.current, status: 'ACTIVE', ...method, pick_up, condition });
  };
  const zones = template?.zones ?? [{ regions: [country], first_fee_minor: null }];
  const currency = template?.currency;
  return html`
    <${FormDialog}
      title=${t('Flat fee')}
      note=${t('One fee for an order of any size.')}
      initial=${{ carrier: OWN_DELIVERY, ...old, zones }}
      required=${['name', 'carrier']}
      write=${write}
      onClose=${onClose}>
      ${(/** @type {Binder} */ field) => {
        /** The two requests name a field differently. @param {string} name @param {string} label */
        const ofZone = (name, label, whenNew = name) => {
          const bound = field(`zones/0/${name}`, label);
          return { ...bound, fault: bound.fault ?? field(whenNew, '').fault };
        };
        return html`
          ${nameField(field)}
          <div class="grid-2">
            <${Minor} currency=${currency} ...${ofZone('first_fee_minor', t('Fee per order'), 'fee_minor')} help=${feeNote} />
            <${Minor} currency=${currency} ...${ofZone('free_over_minor', t('Free from'))} placeholder=${t('Never free')} />
          </div>
          <${Regions} ...${ofZone('regions', t('Destinations'))} />
          ${dayFields(field, 0)}
          ${carrierFields(field, !!old, currency)}
        `;
      }}
    <//>
  `;
}

/** @param {{ old?: Template, code: string, likeGoods: boolean, onClose: () => void }} props */
function EditTemplate({ old, code, likeGoods, onClose }) {
  const feeNote = useFeeNote();
  const classes = useTaxClasses(old?.tax_class ?? 'standard');
  const blank = {
    code,
    by: 'QUANTITY',
    currency: home.value,
    tax_class: 'standard',
    tax_like_goods: likeGoods,
    zones: [{ regions: ['*'], first: 1 }],
  };
  return html`
    <${FormDialog}
      size="l"
      title=${t('Fee template')}
      note=${t('Places that are in no zone cannot order with this template.')}
      initial=${old ?? blank}
      write=${saveTemplate}
      onClose=${onClose}>
      ${(/** @type {Binder} */ field, /** @type {Template} */ { by, currency, zones, tax_like_goods }) => html`
        <div class="grid-2" data-wide>
          <${Select}
            ...${field('by', t('Charge by'))}
            options=${[
              ['QUANTITY', t('Quantity')],
              ['WEIGHT', t('Weight')],
            ]}
          />
          <${Select} ...${field('currency', t('Currency'))} disabled=${!!old} options=${currencies(currency)} />
          ${!tax_like_goods && html`<${Select} ...${field('tax_class', t('Tax class'))} options=${classes} />`}
        </div>
        <${Check}
          ...${field('tax_like_goods', t('Tax the fee like the goods'))}
          help=${t('With several tax rates in an order, the fee is split in proportion to the goods.')}
        />
        <${Check}
          ...${field('overseas_apart', t('Overseas territories need their own zone'))}
          help=${t('France then excludes Réunion, Spain the Canary Islands, and the United Kingdom Jersey.')}
        />
        <hr />
        <${Rows}
          unseen
          ...${field('zones', t('Zones'))}
          min=${1}
          add=${t('Add a zone')}
          blank=${{ regions: [], first: zones[0].first }}>
          ${(/** @type {number} */ at) => {
            const unit = by === 'WEIGHT' ? 'g' : t('units');
            const { regions, postcodes = [], no_delivery } = zones[at];
            const hasOneCountry = new Set(regions.map(code => code.slice(0, 2))).size === 1 && regions[0] !== '*';
            const place = html`
              <div class="whole">
                <${Regions}
                  ...${field(`zones/${at}/regions`, t('Zone {n}', { n: at + 1 }))}
                  fault=${['', ...zones[at].regions.map((_, n) => `/${n}`)]
                    .map(part => field(`zones/${at}/regions${part}`, '').fault)
                    .find(Boolean)}
                />
              </div>
              ${(hasOneCountry || postcodes.length > 0) && html`
                <div class="whole stack" data-gap="s">
                  <${Postcodes} field=${field} at=${`zones/${at}/postcodes`} />
                  ${postcodes.length > 0 && html`<${Check} ...${field(`zones/${at}/no_delivery`, t('No delivery'))} />`}
                </div>
              `}
            `;
            const terms = html`
              <${Minor} currency=${currency} ...${field(`zones/${at}/first_fee_minor`, t('Base fee'))} help=${feeNote} />
              <${Count} unit=${unit} ...${field(`zones/${at}/first`, t('Covers up to'))} />
              <${Minor} currency=${currency} ...${field(`zones/${at}/step_fee_minor`, t('Extra fee'))} />
              <${Count} unit=${unit} ...${field(`zones/${at}/step`, t('For each further'))} />
              <${Minor} currency=${currency} ...${field(`zones/${at}/free_over_minor`, t('Free from'))} />
              <div class="whole">
                <${Check} ...${field(`zones/${at}/never_free`, t('Never free, even with a promotion'))} />
              </div>
              ${dayFields(field, at)}
            `;
            return [place, !(no_delivery && postcodes.length) && terms];
          }}
        <//>
      `}
    <//>
  `;
}

/** @param {import('../../components/form.js').Bound} props */
export function Regions({ value, onInput, ...group }) {
  const { values, field } = useDraft({ place: { country: useSetting('/config/trade')?.country } });
  const code = values.place.region ?? values.place.country ?? '*';
  return html`
    <${Group} ...${group}>
      <div class="line" data-wrap>
        <${Chips} value=${value} onInput=${onInput} name=${regionName} />
        <${Menu}
          look="chip"
          label=${
            html`
              <${Icon} name="plus" size="s" />
              ${t('Destination')}
            `
          }>
          <div class="pad">
            <${PlaceFields} field=${field} at="place" open />
            <${AddButton} onClick=${() => onInput([...new Set([...value, code])])}>${regionName(code)}<//>
            ${EU.includes(code) && html`
              <${AddButton} onClick=${() => onInput([...new Set([...value, ...EU])])}>${t('All countries of the EU')}<//>
            `}
          </div>
        <//>
      </div>
    <//>
  `;
}
