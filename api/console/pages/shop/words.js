// The storefront's own texts in one language, and the merchant's replacements for them.

import { useResource } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { route, setQuery } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Check, Select, Text } from '../../../browser/components/fields.js';
import { Card, UnloadedCard } from '../../components/page.js';
import { Empty } from '../../components/state.js';
import { languageOptions, useShopLanguages } from '../../components/translations.js';
import { WordsPage, nameOf, useTextsEditor } from './words-frame.js';

/** Rows that are shown at first, and added by each click. */
const ROWS = 40;

/** @typedef {import('../../../browser/types').StorefrontText} ShopText */

export default function Words() {
  const { shop, error, own, further } = useShopLanguages();
  const language = further.find(code => code === route.value.query.lang) ?? own;
  return html`
    <${WordsPage} call=${shop && { path: `/words/${language}/texts` }}>
      ${shop ? html`<${Editor} key=${language} language=${language} offered=${[own, ...further]} />` : html`<${UnloadedCard} error=${error} />`}
    <//>
  `;
}

/** The texts that merchants replace most often, by where buyers see them. @returns {[place: string, keys: string[]][]} */
const commonTexts = () => [
  [t('On the page of a product'), ['Add to cart', 'Sold out', 'In stock', 'Added to cart', 'View cart']],
  [t('In the cart and the checkout'), ['Checkout', 'Place order for {amount}', 'Place order', 'Your cart is empty']],
  [t('At the top of every page'), ['Cart', 'Search', 'Account']],
  [t('On the home page'), ['New in the shop']],
];

/** @param {ShopText} shopText */
function hint({ key, default: text }) {
  const names = [...new Set(text.match(/\{\w+\}/g))].join(' ');
  return [
    commonTexts().find(([, keys]) => keys.includes(key))?.[0],
    key !== text && t('In English: {text}', { text: key }),
    names && t('The shop fills in {names}.', { names }),
    text.includes('|') && t('The singular is before the vertical bar.'),
  ]
    .filter(Boolean)
    .join(' · ');
}

/** @param {{ language: string, offered: string[] }} props */
function Editor({ language, offered }) {
  const path = `/words/${language}`;
  const [stored, all] = [useResource(path), useResource(`${path}/texts`)];
  const [rowsMax, setRowsMax] = useState(ROWS);
  const [isOwnOnly, setOwnOnly] = useState(false);
  /** @type {ShopText[]} */
  const texts = all.data?.data ?? [];
  const saved = stored.data?.texts ?? {};
  const keys = texts.map(one => one.key);
  const editor = useTextsEditor(path, 'texts', stored.data, keys);
  if (!stored.data || !all.data) return html`<${UnloadedCard} error=${stored.error ?? all.error} rows=${9} />`;

  const { q = '' } = route.value.query;
  const wanted = q.trim().toLowerCase();
  const isOwn = (/** @type {ShopText} */ { key }) => key in saved || editor.changed.includes(nameOf(key));
  const matches = (/** @type {ShopText} */ one) =>
    (!isOwnOnly || isOwn(one)) && [one.default, one.key, saved[one.key]].some(text => text?.toLowerCase().includes(wanted));
  const common = commonTexts().flatMap(([, keys]) => keys);
  // Of the others, short labels without placeholders are replaced most often.
  const rank = (/** @type {ShopText} */ { key, placeholders }) =>
    common.includes(key) ? common.indexOf(key) - common.length : key.length + placeholders.length * 100;
  const found = texts.filter(matches).sort((a, b) => rank(a) - rank(b));
  const first = found.slice(0, rowsMax);
  const rows = [...texts.filter(one => editor.fault(`/${nameOf(one.key)}`) && !first.includes(one)), ...first];
  return html`
    <${Card}
      flush
      label=${t('Buttons and labels')}
      foot=${
        found.length > rowsMax && html`
          <button type="button" class="btn" data-size="s" onClick=${() => setRowsMax(rowsMax + ROWS)}>
            ${t('Show more')}
          </button>
          ${t('{n} text|{n} texts', { n: found.length })}
        `
      }>
      <div class="card-body bare line" data-wrap data-gap="l">
        <${Text}
          unseen
          type="search"
          icon="search"
          label=${t('Search texts')}
          placeholder=${t('Search texts')}
          value=${q}
          onInput=${(/** @type {string} */ text) => setQuery({ q: text })}
        />
        ${offered.length > 1 && html`
          <${Select}
            unseen
            label=${t('Language')}
            value=${language}
            options=${languageOptions(offered)}
            disabled=${editor.changed.length > 0}
            onInput=${(/** @type {string} */ lang) => setQuery({ lang })}
          />
        `}
        <${Check} label=${t('Only replaced texts')} value=${isOwnOnly} onInput=${setOwnOnly} />
      </div>
      <fieldset class="bare" disabled=${!may('catalog:write')}>
        ${rows.map(one => html`
          <div class="card-part word-row" key=${one.key}>
            <${Text} ...${editor.field(nameOf(one.key), one.default)} placeholder=${t('Your own words')} help=${hint(one)} />
          </div>
        `)}
      </fieldset>
      ${!rows.length && html`
        <${Empty} icon="search" title=${t('No results match these filters')}>
          ${t('Products, pages and e-mails have their texts on their own pages.')}
        <//>
      `}
    <//>
    ${editor.view}
  `;
}
