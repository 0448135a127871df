// Gift cards in the checkout and on the page of an order. A card pays after its order is placed, like any method.

import { Icon } from '../../browser/components/basic.js';
import { lastMinute, money } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { isUnpaid } from '../../browser/lib/orders.js';
import { html, useEffect, useState } from '../../browser/lib/ui.js';
import { Problem, calculate, get, ignore, send, sleep } from './api.js';
import { CopyButton } from './copy-button.js';
import { guestOrders, memory } from './memory.js';
import { Failure, Notice, link, useAction } from './page.js';
import { depositTerms } from './payment.js';
import { cardObstacle, explain } from './reasons.js';
import { isLikeTransfer } from './scenes.js';

/** @typedef {import('../../browser/types').GiftCardBalance} Card */

/** Pauses before the reads of a new card, which gets its code a moment after the payment. */
const CODE_WAITS_MS = [0, 300, 1_000, 3_000, 10_000];

/** The form of the codes that the shop draws. Imported cards may have others. */
const CODE_FORM = /^([A-Z\d]{4}[\s-]?){4}$/;

/** @param {string} typed @returns {Promise<Card>} */
export async function checkCard(typed) {
  const code = typed.normalize('NFKC').trim().toUpperCase();
  return { ...(await calculate('/gift-cards/balance', { code })), code };
}

/** @param {Card} card */
const plainCode = card => card.code?.replace(/[^\p{L}\p{N}]/gu, '');

/** @param {Problem} problem */
export const cardFailure = problem =>
  problem.code === 'NOT_FOUND' ? t('We don’t know this code. Please check the spelling.') : explain(problem);

/** @param {{ verb: string, onEnter: (code: string) => Promise<unknown> }} props */
export function CodeForm({ verb, onEnter }) {
  const [text, setText] = useState('');
  const { isBusy, problem, on } = useAction();
  return html`
    <form class="coupon" onSubmit=${on(() => onEnter(text).then(() => setText('')))}>
      <input
        class="input"
        required
        aria-label=${t('Gift card code')}
        placeholder=${t('Gift card code')}
        maxlength="100"
        autocomplete="off"
        autocapitalize="characters"
        spellcheck=${false}
        value=${text}
        onInput=${(/** @type {any} */ event) => setText(event.target.value)}
      />
      <button class="btn" aria-busy=${isBusy}>
        ${verb}
      </button>
    </form>
    ${problem && html`<${Notice} tone="bad" text=${cardFailure(problem)} />`}
  `;
}

/** @param {{ onEnter: (code: string) => Promise<unknown> }} props */
function CardEntry({ onEnter }) {
  const [isOpen, setOpen] = useState(false);
  return html`
    <details class="card-entry" onToggle=${(/** @type {any} */ event) => setOpen(event.target.open)}>
      <summary>${t('Use a gift card')}</summary>
      ${isOpen && html`
        <div class="stack">
          <${CodeForm} verb=${t('Redeem')} onEnter=${onEnter} />
        </div>
      `}
    </details>
  `;
}

/** The cards that a buyer enters in the checkout. @param {any} cart */
export function useGiftCards({ quote, payable_by_gift_cards: payable, deposit_refundable }) {
  const [entered, setEntered] = useState(/** @type {Card[]} */ ([]));
  let covered = 0;
  const uses = entered.map(card => {
    const amount = card.balance.currency === payable?.currency ? Math.min(card.balance.amount, payable.amount - covered) : 0;
    covered += amount;
    return { card, amount };
  });
  const [deposit, balance] = quote?.payments ?? [];
  const due = deposit?.amount ?? quote?.totals.grand_total;
  const rest = due && { ...due, amount: due.amount - covered };
  const isFree = (covered ? rest : quote?.totals.grand_total)?.amount === 0;
  const paysLater = (/** @type {string} */ method) => isLikeTransfer(method) || method === 'cash_on_delivery';

  /** @param {string} code */
  async function add(code) {
    const card = await checkCard(code);
    const reason = card.obstacle ?? (card.balance.currency !== payable.currency && 'CURRENCY');
    if (reason) throw new Problem(409, { code: 'PAYMENT_METHOD_UNAVAILABLE', details: { provider: 'gift_card', reason } });
    setEntered([...entered.filter(one => plainCode(one) !== plainCode(card)), card]);
  }

  /**
   * Returns whether a code from the coupon field is a card. Other forms are not tried, as each miss counts as a guess.
   * Without guesses left, the code may still be a coupon.
   * @param {string} code
   */
  const accept = async code => payable?.amount > 0 && CODE_FORM.test(code) && add(code).then(() => true, ignore(404, 429));

  /** Never rejects: the order exists, and its page shows what is left to pay. @param {string} no @param {string} method */
  async function pay(no, method) {
    if (!covered) return;
    const token = guestOrders().find(one => one.no === no)?.token;
    memory.placedOrder.clear();
    memory.shortCards.set(no);
    let order;
    for (const { card } of uses.filter(use => use.amount)) {
      order = await send('POST', `/orders/${no}/gift-cards`, { code: card.code }, token).catch(() => null);
      // The buyer has not agreed to pay the balance of a presale yet.
      if (order && !isUnpaid(order)) return memory.shortCards.clear();
    }
    if (!order || order.amount_due.amount > rest.amount) return;

    memory.shortCards.clear();
    if (paysLater(method)) await send('POST', '/payments', { order_no: no, provider: method }, token).catch(() => {});
  }

  const view = payable?.amount > 0 && html`
    ${uses.length > 0 && html`
      <dl class="sum" aria-live="polite">
        ${uses.map(({ card, amount }) => html`
          <dt class="good">
            ${`${t('Gift card')} ···· ${card.last_characters} `}
            <button
              class="btn"
              data-kind="quiet"
              data-size="s"
              aria-label=${t('Remove {name}', { name: card.last_characters })}
              onClick=${() => setEntered(entered.filter(one => one !== card))}>
              ${t('Remove')}
            </button>
          </dt>
          <dd class="good">${money({ ...due, amount: -amount })}</dd>
        `)}
        <dt class="total">${[balance && t('Deposit'), t('Left to pay')].filter(Boolean).join(' · ')}</dt>
        <dd class="total">${money(rest)}</dd>
      </dl>
      ${balance && html`<p class="small dim">${depositTerms(deposit_refundable)}</p>`}
    `}
    ${covered < payable.amount && html`<${CardEntry} onEnter=${add} />`}
  `;
  /** These methods would hold or demand the whole total at once. @param {string} [method] */
  const provider = method => (covered && (!method || method === 'balance' || paysLater(method)) ? 'gift_card' : method);
  return { view, rest, isFree, provider, pay, accept, count: entered.length };
}

/** @param {{ order: any, token?: string, onChange: () => Promise<unknown> }} props */
export function PayByCard({ order, token, onChange }) {
  const pay = (/** @type {string} */ code) =>
    send('POST', `/orders/${order.order_no}/gift-cards`, { code }, token).then(onChange);
  return html`
    <div class="stack ways">
      ${memory.shortCards.get() === order.order_no && html`
        <${Notice} tone="warn" text=${t('A gift card paid less than expected. Enter it again, or pay the rest in another way.')} />
      `}
      <${CardEntry} onEnter=${pay} />
    </div>
  `;
}

const shopName = () => document.querySelector('meta[property="og:site_name"]')?.getAttribute('content');

/** @param {{ card: Card, children?: any }} props */
export const CardFace = ({ card, children }) => html`
  <section class="gift-card" aria-label=${`${t('Gift card')} ${card.last_characters}`}>
    <p class="line">
      <${Icon} name="gift" />
      ${[shopName(), t('Gift card')].filter(Boolean).join(' · ')}
    </p>
    <b>${money(card.balance)}</b>
    <code>${card.code ?? `···· ${card.last_characters}`}</code>
    ${card.obstacle ? html`
      <p class="strong">${cardObstacle(card.obstacle)}</p>
    ` : (
      card.expires_at && html`<p class="small">${t('Valid until {time}', { time: lastMinute(card.expires_at) })}</p>`
    )}
    ${!card.code && card.last_characters && !card.obstacle && html`
      <p class="small">${t('The code is sent by e-mail. If it doesn’t arrive, ask the shop.')}</p>
    `}
    <p class="small">${location.host}</p>
    ${card.code && !card.obstacle && html`
      <div class="btn-row">
        <${CopyButton} text=${card.code} label=${t('Copy the code')} />
        ${children}
      </div>
    `}
  </section>
`;

/** The cards that an order has sold, or was refunded to. @param {{ order: any, token?: string }} props */
export function OrderCards({ order, token }) {
  const [cards, setCards] = useState(/** @type {Card[]} */ ([]));
  const { problem, run } = useAction();
  const load = async () => {
    for (const ms of CODE_WAITS_MS) {
      await sleep(ms);
      /** @type {Card[]} */
      const read = (await get(`/orders/${order.order_no}/gift-cards`, token, order.log_index)).data;
      setCards(read);
      if (read.every(card => card.last_characters)) return;
    }
  };
  useEffect(() => void run(load), [order.version]);

  return html`
    <${Failure} of=${problem} />
    ${cards.length > 0 && html`
      <div class="gift-cards">
        ${cards.map(card => html`
          <${CardFace} card=${card}>
            <a class="btn" href=${`${link('/gift-card')}#${card.code}`}>
              ${t('Print')}
            </a>
          <//>
        `)}
      </div>
    `}
  `;
}
