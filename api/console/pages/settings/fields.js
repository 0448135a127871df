// The definitions of own fields.

import { send, useList, useResource } from '../../lib/api.js';
import { allCurrencies } from '../../lib/currencies.js';
import { home } from '../../../browser/lib/format.js';
import { shopLanguages, t } from '../../../browser/lib/i18n.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Tool } from '../../../browser/components/basic.js';
import { FormDialog } from '../../components/dialog-form.js';
import { Check, Parsed, Select, Text } from '../../../browser/components/fields.js';
import { AddButton, Minor, Optional } from '../../components/inputs.js';
import { OwnFieldInput, valueIn } from '../../../browser/components/own-field.js';
import { Card, UnloadedCard } from '../../components/page.js';
import { SkuFinder, SkuLabel, useSkus } from '../../components/skus.js';
import { Banner, Empty } from '../../components/state.js';
import { useShopLanguages } from '../../components/translations.js';
import { ConditionEditor } from '../conditions/editor.js';
import { SettingsPage } from './frame.js';

/** @typedef {import('../../../browser/types').OwnField} OwnField */
/** @typedef {import('../../components/form.js').Binder} Binder */
/** @typedef {import('../../components/form.js').Bound} Bound */

const PATH = '/fields';
const KEY_CHARS_MAX = 40;
const BLANK = { on: 'product', key: '', type: 'text', label: '', access: 'STAFF', choices: [], surcharge: {}, translations: {} };

const owners = () => ({
  product: t('Product'),
  variant: t('Variant'),
  category: t('Category'),
  customer: t('Customer'),
  order: t('Order'),
  line: t('Item of an order'),
});
const types = () => ({
  text: t('Free text'),
  integer: t('Whole number'),
  boolean: t('Tick box'),
  date: t('Date'),
  choice: t('One choice'),
  choices: t('Several choices'),
  picture: t('Image'),
});
const accesses = () => ({ STAFF: t('Only staff see it'), PUBLIC: t('Buyers see it'), BUYER: t('Buyers enter it') });

export default function Fields() {
  const { data, error } = useList(PATH);
  const [edited, edit] = useState(/** @type {any} */ (null));
  const canWrite = may('settings:write');
  const rank = (/** @type {OwnField} */ one) => Object.keys(owners()).indexOf(one.on);
  /** @type {OwnField[]} */
  const all = [...(data?.data ?? [])].sort((a, b) => a.archived - b.archived || rank(a) - rank(b) || a.position - b.position);

  return html`
    <${SettingsPage} path=${PATH}>
      ${data ? html`
        <${Card} flush title=${t('Own fields')} end=${canWrite && html`<${AddButton} onClick=${() => edit(BLANK)}>${t('New field')}<//>`}>
          ${!all.length && html`
            <${Empty} icon="tag" title=${t('No own fields yet')}>
              ${t('Ask buyers for an engraving or a day of delivery, or keep further facts about products and customers.')}
            <//>
          `}
          ${all.map(one => html`
            <div class="card-part line" key=${one.id}>
              <span class="two-lines">
                <b class=${one.archived ? 'dim' : 'strong'}>${one.archived ? `${t('Archived')} · ${one.label}` : one.label}</b>
                <small class="dim">${[owners()[one.on], types()[one.type], accesses()[one.access], one.key].join(' · ')}</small>
              </span>
              <span class="end line">
                ${canWrite && html`
                  <${Tool} kind="quiet" icon="pencil" label=${t('Edit {name}', { name: one.label })} onClick=${() => edit(one)} />
                `}
              </span>
            </div>
          `)}
        <//>
      ` : html`
        <${UnloadedCard} error=${error} />
      `}
      ${edited && html`<${Editor} of=${edited} keys=${all.map(one => one.key)} onClose=${() => edit(null)} />`}
    <//>
  `;
}

/** Returns a free key that resembles a label. @param {string} label @param {string[]} keys */
function keyOf(label, keys) {
  const words = label
    .normalize('NFKD')
    .toLowerCase()
    .replace(/\p{M}/gu, '')
    .match(/[a-z][a-z0-9]*/g) ?? ['field'];
  const key = words.join('_').slice(0, KEY_CHARS_MAX - '_600'.length);
  return keys.includes(key) ? `${key}_${keys.length + 1}` : key;
}

/** Returns the request for a form. A part is `undefined` if the chosen object, type and access have no use for it. @param {any} form */
function requestOf({ on, label, help, position, archived, translations, ...form }) {
  const isInCatalogue = ['product', 'variant', 'category'].includes(on);
  const type = form.type === 'picture' && !isInCatalogue ? 'text' : form.type;
  const access = form.access === 'BUYER' && isInCatalogue ? 'PUBLIC' : form.access;
  const only = (/** @type {boolean} */ isUsed, /** @type {any} */ value) => (isUsed ? (value ?? null) : undefined);
  const hasLimits = type === 'text' || type === 'integer' || (type === 'date' && (on === 'line' || on === 'order'));
  const translated = Object.entries(translations).map(([tag, texts]) => [
    tag,
    { label: texts.label || null, help: texts.help || null, choices: filled(texts.choices) },
  ]);

  return {
    ...{ on, type, access, label, position, archived },
    help: help || null,
    required: access === 'BUYER' && !!form.required,
    personalises: on === 'line' && access === 'BUYER' && !!form.personalises,
    min: only(hasLimits, form.min),
    max: only(hasLimits, form.max),
    multiline: only(type === 'text', !!form.multiline),
    choices: only(type.startsWith('choice'), form.choices),
    condition: only(on === 'line' || on === 'order', form.condition || null),
    surcharge: only(on === 'line', filled(form.surcharge)),
    fee_sku_id: only(on === 'line', form.fee_sku_id),
    translations: Object.fromEntries(translated),
  };
}

/** @param {Record<string, string>} [texts] */
const filled = (texts = {}) => Object.fromEntries(Object.entries(texts).filter(([, text]) => text));

/** @param {{ of: any, keys: string[], onClose: () => void }} props */
function Editor({ of, keys, onClose }) {
  /** @param {any} form */
  const write = form =>
    of.id
      ? send('PATCH', `${PATH}/${of.id}`, requestOf(form), { version: of.version })
      : send('POST', PATH, { ...requestOf(form), key: form.key || keyOf(form.label, keys) });
  return html`
    <${FormDialog} title=${of.label || t('New field')} initial=${of} required=${['label']} write=${write} onClose=${onClose}>
      ${(/** @type {Binder} */ field, /** @type {any} */ form) => html`<${Definition} field=${field} form=${form} keys=${keys} />`}
    <//>
  `;
}

/** @param {{ field: Binder, form: any, keys: string[] }} props */
function Definition({ field, form, keys }) {
  const { further } = useShopLanguages();
  const { type, access, min, choices, condition, surcharge } = requestOf(form);
  const languages = access === 'STAFF' ? [] : [...new Set([...further, ...Object.keys(form.translations)])];
  const isSaved = !!form.id;
  const isText = type === 'text';
  /** @param {'type' | 'access'} name @param {object} all */
  const possible = (name, all) => Object.entries(all).filter(([one]) => requestOf({ ...form, [name]: one })[name] === one);
  const currencies = surcharge ? [...new Set([home.value, ...Object.keys(form.surcharge)])] : [];

  return html`
    <${Text} autofocus ...${field('label', t('Name'))} />
    <${Select} ...${field('on', t('Belongs to'))} options=${Object.entries(owners())} disabled=${isSaved} />
    <${Select} ...${field('type', t('Type'))} value=${type} options=${possible('type', types())} disabled=${isSaved} />
    ${choices && html`
      <${Parsed}
        ...${field('choices', t('Choices, one per line'))}
        lines=${4}
        show=${(/** @type {string[]} */ all) => all.join('\n')}
        read=${(/** @type {string} */ text) =>
          text
            .split('\n')
            .map(line => line.trim())
            .filter(Boolean)
        }
      />
    `}
    ${min !== undefined && type === 'date' && html`
      <div class="variant-form">
        <${Integer}
          ...${field('min', t('Earliest day'))}
          help=${t('In days after the order: 0 is the same day. Empty also allows the past.')}
        />
        <${Integer} ...${field('max', t('Latest day'))} help=${t('In days after the order.')} />
      </div>
    `}
    ${min !== undefined && type !== 'date' && html`
      <div class="variant-form">
        <${Integer} ...${field('min', isText ? t('Fewest characters') : t('Lowest number'))} />
        <${Integer}
          ...${field('max', isText ? t('Most characters') : t('Highest number'))}
          help=${isText ? t('Empty: 200') : null}
        />
      </div>
    `}
    ${isText && html`<${Check} ...${field('multiline', t('Allow several lines'))} />`}
    <${Select} ...${field('access', t('Who sees it'))} value=${access} options=${possible('access', accesses())} />
    ${access === 'BUYER' && html`<${Check} ...${field('required', t('Buyers must fill it in'))} />`}
    ${access === 'BUYER' && form.on === 'line' && html`
      <${Check}
        ...${field('personalises', t('Personalises the item'))}
        help=${t(
          'As an engraving does, but not a greeting card. Buyers cannot cancel it after paying, or return it without a reason.',
        )}
      />
    `}
    ${condition !== undefined && html`
      <${ConditionEditor} place=${surcharge ? 'LINE_FIELD' : 'ORDER_FIELD'} ...${field('condition', t('Ask only if'))} />
    `}
    ${currencies.map(currency => html`
      <${Surcharge} key=${currency} currency=${currency} ...${field(`surcharge/${currency}`, t('Surcharge per unit'))} />
    `)}
    ${Object.keys(surcharge ?? {}).length > 0 && html`
      <${Optional}
        label=${t('Surcharge in another currency')}
        help=${t('Buyers cannot order this option in a currency without a surcharge.')}
        none=${t('Choose…')}
        options=${allCurrencies(home.value).filter(([code]) => !currencies.includes(code))}
        onInput=${(/** @type {string | null} */ code) => code && field(`surcharge/${code}`, '').onInput('')}
      />
    `}
    ${surcharge && html`<${Fee} ...${field('fee_sku_id', t('Fee as a product of its own'))} />`}
    <${Text} ...${field('help', t('Hint below the input'))} />
    <${Text}
      ...${field('key', t('Name in files and conditions'))}
      disabled=${isSaved}
      autocapitalize="none"
      placeholder=${keyOf(form.label, keys)}
      help=${t('This name, the type and what the field belongs to cannot be changed later.')}
    />
    ${isSaved && html`
      <${Integer} ...${field('position', t('Position among the fields'))} />
      <${Check} ...${field('archived', t('Archived'))} help=${t('Hides the field. Its values stay, and you can bring it back.')} />
    `}
    ${languages.length > 0 && html`<b class="strong">${t('Translations')}</b>`}
    ${languages.map(tag => html`
      <${Translation} key=${tag} tag=${tag} field=${field} form=${{ ...form, choices }} />
    `)}
  `;
}

/** @param {Bound & { help?: string }} props */
const Integer = ({ label, help, value, onInput, fault }) => html`
  <${OwnFieldInput} field=${{ key: label, type: 'integer', label, help }} value=${value} onChange=${onInput} error=${fault} />
`;

/** An amount, or any other expression. @param {Bound & { currency: string }} props */
function Surcharge({ currency, value = '', onInput, ...more }) {
  const isAmount = /^\d*$/.test(value);
  const [isFormula, setFormula] = useState(!isAmount);
  // A mistyped amount, such as 5-2, must not be read as a formula. The API rejects the mark.
  const setAmount = (/** @type {number | string | null} */ minor) =>
    onInput(typeof minor === 'string' ? `?${minor}` : String(minor ?? ''));
  const minor = isAmount ? (value ? Number(value) : null) : value.replace(/^\?/, '');

  return html`
    ${isFormula ? html`
      <${Text}
        ...${{ ...more, value, onInput }}
        unit=${currency}
        help=${t('In the smallest unit, such as cents. This charges 500, and 50 for each character: {formula}', {
          formula: '500 + 50 * (value|length)',
        })}
      />
    ` : html`
      <${Minor} ...${more} currency=${currency} value=${minor} onInput=${setAmount} />
    `}
    <${Check} label=${t('Calculate it with a formula')} value=${isFormula} disabled=${!isAmount} onInput=${setFormula} />
  `;
}

/** @param {Bound} props */
function Fee({ label, value, onInput, fault }) {
  const sku = useSkus(value ? [value] : [])[value];
  const isOffSale = useResource(value && `/skus/${value}`).data?.sellable === false;
  const pick = (/** @type {import('../../../browser/types').StockLevel} */ one) => onInput(one.sku_id);

  return html`
    <${SkuFinder} label=${label} fault=${fault} onPick=${pick} />
    ${value && html`
      <ul class="picked">
        <li>
          <${SkuLabel} of=${sku} />
          <${Tool}
            kind="quiet"
            icon="trash-2"
            label=${t('Remove {name}', { name: sku?.name ?? '' })}
            onClick=${() => onInput(null)}
          />
        </li>
      </ul>
    `}
    ${value && isOffSale && html`
      <${Banner} tone="warn" text=${t('This product is not on sale, so buyers don’t see the field. Publish it.')} />
    `}
    <p class="small dim">
      ${t(
        'It is sold with each unit, with its own price and tax. On a gift card, a surcharge becomes its value, and a fee does not.',
      )}
    </p>
  `;
}

/** @param {{ tag: string, field: Binder, form: any }} props */
function Translation({ tag, field, form }) {
  // A choice may contain the separator of paths.
  const { value: texts, onInput } = field(`translations/${tag}/choices`, '');
  return html`
    <details>
      <summary>${shopLanguages[tag] ?? tag}</summary>
      <div class="stack">
        <${Text} lang=${tag} ...${field(`translations/${tag}/label`, form.label || '…')} />
        ${form.help && html`<${Text} lang=${tag} ...${field(`translations/${tag}/help`, form.help)} />`}
        ${form.choices?.map((/** @type {string} */ choice) => html`
          <${Text}
            lang=${tag}
            label=${choice}
            value=${valueIn(texts, choice)}
            onInput=${(/** @type {string} */ text) => onInput({ ...texts, [choice]: text })}
          />
        `)}
      </div>
    </details>
  `;
}
