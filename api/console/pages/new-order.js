// An order that staff place for a customer, for example on the phone.

import { get, send } from '../lib/api.js';
import { home, money } from '../lib/format.js';
import { t } from '../lib/i18n.js';
import { beforeLeaving, go } from '../lib/router.js';
import { may } from '../lib/session.js';
import { html, useState } from '../lib/ui.js';
import { Money, Thumb } from '../components/basic.js';
import { useWrite } from '../components/edit.js';
import { Finder } from '../components/finder.js';
import { Check, Stepper, Text } from '../components/fields.js';
import { useGuard } from '../components/form.js';
import { Card, Page } from '../components/page.js';
import { Empty, Reason } from '../components/state.js';

/** @typedef {import('../types').StockLevel} StockLevel */
/** @typedef {import('../types').Customer} Customer */

export default function NewOrder() {
  const [customer, setCustomer] = useState(/** @type {Customer | null} */ (null));
  const [lines, setLines] = useState(/** @type {{ sku: StockLevel, quantity: number }[]} */ ([]));
  const [note, setNote] = useState('');
  const [pay, setPay] = useState(false);
  const { busy, problem, run } = useWrite(() => {});
  useGuard(lines.length > 0 && !busy);
  const total = {
    amount: lines.reduce((sum, { sku, quantity }) => sum + sku.price.amount * quantity, 0),
    currency: lines[0]?.sku.price.currency ?? home.value,
  };
  const short = problem?.body?.details?.shortages ?? [];

  /** @param {StockLevel} sku */
  const add = sku =>
    setLines(
      lines.some(line => line.sku.sku_id === sku.sku_id)
        ? lines.map(line => (line.sku.sku_id === sku.sku_id ? { ...line, quantity: line.quantity + 1 } : line))
        : [...lines, { sku, quantity: 1 }],
    );
  const place = () =>
    run(async () => {
      const order = await send('POST', '/orders', {
        user_id: customer?.id,
        items: lines.map(({ sku, quantity }) => ({ sku_id: sku.sku_id, quantity })),
        note: note.trim() || undefined,
        payment_provider: pay ? 'balance' : undefined,
      });
      // The wallet already holds the amount. If paying fails, the page of the order offers it again: here, a
      // second attempt would place a second order.
      if (pay) await send('POST', `/orders/${order.order_no}/pay`, { provider: 'balance' }).catch(() => {});
      beforeLeaving(null);
      go(`/orders/${order.order_no}`);
    }, t('Order placed'));

  /** @param {string} name */
  const addCustomer = name =>
    run(async () => {
      const { id } = await send('POST', '/accounts', { name, kind: 'customer' });
      setCustomer((await get(`/customers/${id}`)).body);
    }, t('Customer added'));

  return html`
    <${Page} width="narrow" back=${/** @type {[string, string]} */ (['/orders', t('Orders')])} title=${t('New order')}>
      <div class="beside">
        <div class="stack">
          <${Card} title=${t('Items')} flush>
            <div class="card-part">
              <${Finder}
                label=${t('Add a product')}
                placeholder=${t('Name or SKU')}
                path="/stock"
                autofocus
                onPick=${add}
                show=${(/** @type {StockLevel} */ sku) => [
                  sku.name,
                  `${sku.sku_code} · ${money(sku.price)} · ${t('{n} available', { n: sku.available })}`,
                ]}
                isOff=${(/** @type {StockLevel} */ sku) => !sku.sellable || sku.available <= 0}
              />
            </div>
            ${lines.length ? html`
              <table class="table">
                <tbody>
                  ${lines.map(({ sku, quantity }) => {
                    const missing = short.find((/** @type {any} */ one) => one.sku_id === sku.sku_id);
                    return html`
                      <tr key=${sku.sku_id}>
                        <td class="cut">
                          <span class="with-thumb">
                            <${Thumb} of=${sku.picture} name=${sku.name} />
                            <span class="two-lines">
                              <b class="strong">${sku.name}</b>
                              <span class=${missing ? 'sub bad' : 'sub'}>
                                ${missing
                                  ? t('only {n} available', { n: missing.available })
                                  : `${sku.sku_code} · ${money(sku.price)}`}
                              </span>
                            </span>
                          </span>
                        </td>
                        <td class="tight">
                          <${Stepper}
                            label=${t('Quantity of {title}', { title: sku.name })}
                            min=${0}
                            value=${quantity}
                            onInput=${(/** @type {number} */ next) =>
                              setLines(
                                next
                                  ? lines.map(line => (line.sku === sku ? { ...line, quantity: next } : line))
                                  : lines.filter(line => line.sku !== sku),
                              )
                            }
                          />
                        </td>
                        <td class="end tight strong">
                          <${Money} of=${{ ...sku.price, amount: sku.price.amount * quantity }} />
                        </td>
                      </tr>
                    `;
                  })}
                </tbody>
              </table>
              <div class="card-part sums">
                <span class="not-phone"></span>
                <dl class="sum small">
                  <dt class="total">${t('Total')}</dt>
                  <dd class="total">
                    <${Money} of=${total} />
                  </dd>
                </dl>
              </div>
            ` : html`
              <${Empty} icon="shopping-cart" title=${t('Nothing in this order yet')} />
            `}
          <//>
        </div>
        <aside class="stack">
          <${Card} title=${t('Customer')}>
            ${customer ? html`
              <div class="line">
                <span class="two-lines">
                  <b class="strong">${customer.name}</b>
                  <small class="faint">
                    ${t('Wallet')}:${' '}
                    ${customer.wallets.map(wallet => money(wallet.available)).join(', ') || money({ ...total, amount: 0 })}
                  </small>
                </span>
                <button type="button" class="btn end" data-size="s" onClick=${() => setCustomer(null)}>
                  ${t('Choose another')}
                </button>
              </div>
            ` : html`
              <${Finder}
                label=${t('Find a customer')}
                placeholder=${t('Name')}
                path="/customers"
                onPick=${setCustomer}
                show=${(/** @type {Customer} */ one) => [one.name, t('{n} order|{n} orders', { n: one.orders })]}
                onAdd=${may('customers:write') && addCustomer}
              />
            `}
          <//>
          <${Card} title=${t('Details')}>
            <div class="stack">
              <${Text} label=${t('Note')} lines=${2} value=${note} onInput=${setNote} fault=${problem?.at?.('/note')} />
              <${Check}
                label=${t('Pay from wallet')}
                help=${t('Takes the amount right away. Otherwise the order waits for its payment.')}
                value=${pay}
                onInput=${setPay}
              />
              <${Reason} of=${problem} />
              <button
                type="button"
                class="btn"
                data-kind="main"
                disabled=${busy || !customer || !lines.length}
                aria-busy=${busy}
                onClick=${place}>
                ${lines.length ? t('Place order for {amount}', { amount: money(total) }) : t('Place order')}
              </button>
              ${(!customer || !lines.length) && html`
                <p class="small faint">${lines.length ? t('Choose a customer first.') : t('Add a product first.')}</p>
              `}
            </div>
          <//>
        </aside>
      </div>
    <//>
  `;
}
