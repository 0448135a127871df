// Components for single values: icon, badge, money, time, thumbnail, order number.

import icons from '../vendor/icons.js';
import { copyText } from '../lib/browser.js';
import { ago, fullTime, money, time } from '../lib/format.js';
import { t } from '../lib/i18n.js';
import { countedNumber } from '../lib/orders.js';
import { html } from '../lib/ui.js';
import { toast } from './toast.js';

/** @param {{ name: string, size?: 's' | 'l', label?: string }} props */
export const Icon = ({ name, size, label }) => html`
  <svg
    class="icon"
    data-size=${size}
    viewBox="0 0 24 24"
    role=${label && 'img'}
    aria-label=${label}
    aria-hidden=${label ? undefined : 'true'}
    dangerouslySetInnerHTML=${{ __html: icons[name] }}
  />
`;

/** Shapes that show progress, so that badges can be read without colour. */
const glyphs = {
  wait: html`<circle cx="5" cy="5" r="3.75" fill="none" stroke="currentColor" stroke-width="1.5" />`,
  half: html`
    <circle cx="5" cy="5" r="3.75" fill="none" stroke="currentColor" stroke-width="1.5" />
    <path d="M5 1.5a3.5 3.5 0 0 1 0 7z" fill="currentColor" />
  `,
  full: html`<circle cx="5" cy="5" r="4.5" fill="currentColor" />`,
  alert: html`<path d="M5 .8 9.6 9H.4z" fill="currentColor" stroke="currentColor" stroke-width=".8" stroke-linejoin="round" />`,
  stop: html`
    <circle cx="5" cy="5" r="3.75" fill="none" stroke="currentColor" stroke-width="1.5" />
    <path d="m2.6 7.4 4.8-4.8" stroke="currentColor" stroke-width="1.5" />
  `,
};

/** @type {Record<string, [label: string, tone: string, glyph: keyof typeof glyphs]>} */
export const states = {
  CREATED: ['Awaiting payment', '', 'wait'],
  PAYING: ['Paying', '', 'half'],
  DEPOSIT_PAID: ['Deposit paid', '', 'half'],
  AWAITING_BALANCE: ['Balance due', 'warn', 'half'],
  CONFIRMED: ['To ship, unpaid', 'info', 'wait'],
  ON_HOLD: ['On hold', 'warn', 'alert'],
  PAID: ['To ship', 'info', 'half'],
  PARTIALLY_SHIPPED: ['Partly shipped', 'info', 'half'],
  SHIPPED: ['Shipped', 'good', 'half'],
  DELIVERED: ['Delivered', 'good', 'half'],
  COMPLETED: ['Completed', 'good', 'full'],
  CLOSED: ['Closed', '', 'full'],
  REFUNDING: ['To refund', 'warn', 'alert'],
  REFUNDED: ['Refunded', '', 'stop'],
  CANCELLED: ['Cancelled', '', 'stop'],
  ACTIVE: ['Active', 'good', 'full'],
  HIDDEN: ['Hidden', '', 'stop'],
  DRAFT: ['Draft', '', 'wait'],
  ARCHIVED: ['Archived', '', 'stop'],
  DISABLED: ['Disabled', '', 'stop'],
  leader: ['Leader', 'info', 'full'],
  follower: ['Follower', '', 'full'],
  candidate: ['Candidate', 'warn', 'half'],
  learner: ['Standby', '', 'half'],
};

/** @param {{ of?: string, tone?: string, glyph?: keyof typeof glyphs, bare?: boolean, children?: any }} props */
export function Badge({ of, tone, glyph, bare, children }) {
  const [label, usual, drawing] = states[of ?? ''] ?? [of, '', undefined];
  const shape = glyph ?? drawing;
  return html`
    <span class="badge" data-tone=${tone ?? usual} data-bare=${bare}>
      ${shape && html`
        <svg viewBox="0 0 10 10" aria-hidden="true">
          ${glyphs[shape]}
        </svg>
      `}
      ${children ?? t(label ?? '')}
    </span>
  `;
}

/** @typedef {Record<string, [label: string, tone: string, glyph: string]>} Statuses */

/** @param {Statuses} statuses @param {string} status */
export function statusBadge(statuses, status) {
  const [label, tone, glyph] = statuses[status] ?? [status];
  return html`
    <${Badge} tone=${tone} glyph=${glyph}>
      ${label}
    <//>
  `;
}

/** @param {{ of: import('../types').Money, sign?: boolean, quiet?: boolean }} props */
export const Money = ({ of, sign, quiet }) =>
  quiet && of.amount === 0 ? html`<span class="faint">–</span>` : html`<span class="nowrap">${money(of, { sign })}</span>`;

/**
 * An age that updates itself, with the exact time in the tooltip.
 * @param {{ at: string | number, exact?: boolean }} props
 */
export const Time = ({ at, exact }) => html`
  <time class="nowrap" datetime=${new Date(at).toISOString()} title=${fullTime(at)}>
    ${exact ? time(at) : ago(at)}
  </time>
`;

/**
 * A picture of a product, by its hash. Products without one get their first letter.
 * @param {{ of?: string | null, name: string, size?: 's' | 'l' }} props
 */
export const Thumb = ({ of, name, size }) =>
  of ? html`
    <img class="thumb" data-size=${size} src=${`/media/${of}/160`} alt="" loading="lazy" decoding="async" width="36" height="36" />
  ` : html`
    <span class="thumb" data-size=${size} aria-hidden="true">
      ${[...name][0]}
    </span>
  `;

/**
 * The short number of an order. One from before release 0.8 has 10 characters for the time, 8 for the epoch, and 8
 * for the number in the epoch. Only what tells such orders apart is visible, but the text is copied whole.
 * @param {{ of: string, short?: boolean }} props
 */
export const OrderNo = ({ of, short }) => {
  const counted = countedNumber(of);
  if (counted)
    return html`
      <span class="order-no nowrap" title=${of}>
        ${counted}
      </span>
    `;
  const [, head, end, zeros, last] = /^(.{5})(.{5})(.{8}0{0,6})(.+)$/.exec(of) ?? ['', '', of, '', ''];
  return html`
    <span class="order-no nowrap" data-short=${short} title=${of}>
      <i>${head}</i>
      <b>${end}</b>
      <i class="fold">${zeros}</i>
      <b>${last}</b>
    </span>
  `;
};

/** @param {{ text: string, label?: string }} props */
export const Copy = ({ text, label = t('Copy') }) => html`
  <button
    type="button"
    class="btn"
    data-kind="quiet"
    data-size="s"
    data-shape="square"
    aria-label=${label}
    title=${label}
    onClick=${() => copyText(text).then(() => toast(t('Copied')))}>
    <${Icon} name="copy" size="s" />
  </button>
`;

/**
 * A small button with an icon.
 * @param {{ icon: string, label: string, kind?: string, disabled?: boolean, onClick: () => void }} props
 */
export const Tool = ({ icon, label, kind, disabled, onClick }) => html`
  <button
    type="button"
    class="btn"
    data-kind=${kind}
    data-size="s"
    data-shape="square"
    aria-label=${label}
    title=${label}
    disabled=${disabled}
    onClick=${onClick}>
    <${Icon} name=${icon} size="s" />
  </button>
`;
