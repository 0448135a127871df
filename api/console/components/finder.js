// A search field that adds what it finds, such as products to an order.

import { useResource } from '../lib/api.js';
import { readableEmail } from '../../browser/lib/email.js';
import { home, money } from '../../browser/lib/format.js';
import { colon, t } from '../../browser/lib/i18n.js';
import { html, useEffect, useRef, useState } from '../../browser/lib/ui.js';
import { Icon, Thumb } from '../../browser/components/basic.js';
import { Text } from '../../browser/components/fields.js';

/**
 * Results are chosen with a click, or with the arrow keys and Enter.
 * @param {{ label: string, placeholder: string, path: string, onPick: (row: any) => void, show: (row: any) => [title: string, more: any],
 *   isOff?: (row: any) => boolean, onAdd?: false | ((text: string) => void), autofocus?: boolean, fault?: string }} props
 * `onAdd` adds a customer who was not found.
 */
export function Finder({ label, placeholder, path, onPick, show, isOff, onAdd, autofocus, fault }) {
  const [text, setText] = useState('');
  const [, redraw] = useState(0);
  const box = useRef(/** @type {HTMLElement | null} */ (null));
  const wanted = text.trim();
  const { data, loading } = useResource(wanted && path, { q: wanted, limit: 6 });
  const rows = wanted ? (data?.data ?? []) : [];
  const field = () => box.current?.querySelector('input');
  // Browsers do not focus a field that appears in an open menu.
  useEffect(() => void (autofocus && field()?.focus()), []);
  /** @param {() => void} then */
  const choose = then => {
    then();
    setText('');
  };
  /** @param {() => void} then */
  const chooseByButton = then => {
    choose(then);
    field()?.focus();
  };
  // A barcode scanner presses Enter before the results are there. By then the person may be typing in another field.
  const wantsFirst = useRef(false);
  useEffect(() => {
    if (!wantsFirst.current || loading) return;
    wantsFirst.current = false;
    const row = rows.find((/** @type {any} */ one) => !isOff?.(one));
    if (row) choose(() => onPick(row));
  });
  /** @param {KeyboardEvent} event */
  const key = event => {
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (event.key === 'Enter' && event.target === field() && wanted && !event.isComposing) {
      event.preventDefault();
      event.stopPropagation();
      wantsFirst.current = true;
      redraw(n => n + 1);
    }
    const buttons = [...(box.current?.querySelectorAll('button:not(:disabled)') ?? [])];
    if (!step || !buttons.length) return;
    event.preventDefault();
    const next = buttons.indexOf(/** @type {Element} */ (document.activeElement)) + step;
    /** @type {HTMLElement | undefined} */ (buttons[next] ?? field())?.focus();
  };
  return html`
    <div class="finder" ref=${box} onKeyDown=${key}>
      <${Text}
        label=${label}
        placeholder=${placeholder}
        icon="search"
        autocomplete="off"
        autofocus=${autofocus}
        fault=${fault}
        value=${text}
        onInput=${setText}
      />
      ${rows.map((/** @type {any} */ row) => {
        const [title, more] = show(row);
        return html`
          <button
            type="button"
            class="item"
            key=${row.id ?? row.sku_id}
            disabled=${isOff?.(row)}
            onClick=${() => chooseByButton(() => onPick(row))}>
            ${'sku_id' in row && html`<${Thumb} size="s" of=${row.picture} name=${title} />`}
            <span class="cut">${title}</span>
            <span class="end faint small nowrap">${more}</span>
          </button>
        `;
      })}
      ${wanted && !loading && !rows.length && html`<p class="small faint">${t('No results for “{text}”', { text: wanted })}</p>`}
      ${wanted && !loading && onAdd && !rows.some((/** @type {any} */ row) => row.name === wanted) && html`
        <button type="button" class="item" onClick=${() => chooseByButton(() => onAdd(wanted))}>
          <${Icon} name="user-plus" size="s" />
          <span class="cut">${t('Add “{name}” as a new customer', { name: wanted })}</span>
        </button>
      `}
    </div>
  `;
}

/** @typedef {import('../../browser/types').Customer} Customer */

/** @param {{ value?: Customer, onInput: (next: Customer | null) => void, [more: string]: any }} props */
export const CustomerField = ({ value, onInput, ...more }) =>
  value ? html`
    <div class="line">
      <span class="two-lines">
        <b class="strong">${value.name}</b>
        <small class="faint">
          ${[value.email && readableEmail(value.email), value.phone].filter(Boolean).map(part => `${part} · `)}
          ${t('Wallet')}
          ${colon()}
          ${value.wallets.map(wallet => money(wallet.available)).join(', ') || money({ amount: 0, currency: home.value })}
        </small>
      </span>
      <button type="button" class="btn end" data-size="s" onClick=${() => onInput(null)}>
        ${t('Choose another')}
      </button>
    </div>
  ` : html`
    <${Finder}
      placeholder=${t('Name, e-mail or phone')}
      path="/customers"
      onPick=${onInput}
      show=${(/** @type {Customer} */ one) => [
        one.name,
        one.email ? readableEmail(one.email) : one.phone || t('{n} order|{n} orders', { n: one.orders }),
      ]}
      ...${more}
    />
  `;
