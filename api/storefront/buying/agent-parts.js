// What the tabs of the agents' portal have in common.

import { Thumb } from '../../browser/components/basic.js';
import { Text } from '../../browser/components/fields.js';
import { money, time, zone } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { html, useEffect, useState } from '../../browser/lib/ui.js';
import { get } from './api.js';
import { Loaded, Notice } from './page.js';
import { Records } from './records.js';

/** Time without typing after which the search begins. */
const PAUSE_MS = 300;
/** Maximum quantity of a line of a restock or a delivery. */
export const QUANTITY_MAX = 99_999;

/** @typedef {{ agent: import('../../browser/types').Agent, currency: string, applications?: string }} TabProps */

/** @param {string} at */
export const dateText = (at, timeZone = zone.value) => time(at, { dateStyle: 'medium', timeStyle: 'short', timeZone });

/** @param {{ owed: any }} props */
export const Debt = ({ owed }) => html`
  <${Notice}
    tone="warn"
    text=${t('You owe {amount} because orders were refunded. You can withdraw again once new commissions have settled this.', {
      amount: money(owed),
    })}
  />
`;

/** @param {number} level */
export const levelText = level => (level ? t('Level {n}', { n: level }) : t('Own purchase'));

/** A list of amounts. `total` is the last row. @param {{ rows: string[][], total?: string[] }} props */
export const Sums = ({ rows, total }) => html`
  <dl class="sum">
    ${[...rows, ...(total ? [total] : [])].map(row => html`
      <dt class=${row === total && 'strong'}>${row[0]}</dt>
      <dd class=${row === total && 'strong'}>${row[1]}</dd>
    `)}
  </dl>
`;

/**
 * Searches the catalogue, and shows the children below the product that is chosen.
 * @param {{ note?: (id: string) => unknown, children: (product: any) => unknown }} props `note` follows each title.
 */
export function ProductFinder({ note, children }) {
  const [typed, setTyped] = useState('');
  const [words, setWords] = useState('');
  const [chosen, choose] = useState('');
  useEffect(() => {
    const timer = setTimeout(() => setWords(typed.trim()), PAUSE_MS);
    return () => clearTimeout(timer);
  }, [typed]);
  const path = `/storefront/products${words && `?q=${encodeURIComponent(words)}`}`;
  return html`
    <${Text} label=${t('Find a product')} type="search" icon="search" maxlength="100" value=${typed} onInput=${setTyped} />
    <${Records} key=${path} path=${path} limit=${5} none=${t('No products found')}>
      ${(/** @type {any} */ { id, title, picture }) => html`
        ${picture ? html`
          <img class="thumb" src=${new URL(picture.small_url, location.href).pathname} alt="" />
        ` : html`
          <${Thumb} name=${title} />
        `}
        <span class="two-lines">
          <b dir="auto">${title}</b>
          ${note?.(id)}
        </span>
        <button type="button" class="btn" aria-expanded=${id === chosen} onClick=${() => choose(id === chosen ? '' : id)}>
          ${id === chosen ? t('Close') : t('Choose')}
        </button>
        ${id === chosen && html`
          <div class="whole">
            <${Loaded} load=${() => get(`/storefront/products/${id}`)}>${children}<//>
          </div>
        `}
      `}
    <//>
  `;
}

/** @param {any} product @param {any} variant */
export const variantName = (product, variant) => [product.title, ...variant.options].join(' · ');
