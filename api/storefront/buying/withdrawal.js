// The two forms in which a consumer withdraws: `/withdraw` without a sign-in, and that on the page of an order.

import { Thumb } from '../../browser/components/basic.js';
import { Stepper, Text } from '../../browser/components/fields.js';
import { deadline } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { html, useState } from '../../browser/lib/ui.js';
import { send } from './api.js';
import { useForm } from './form.js';
import { Entries } from './line-name.js';
import { Failure, Notice, link, starter } from './page.js';
import { shopRules } from './shop-rules.js';

/** @typedef {import('../../browser/lib/fulfilment.js').Returnable} Returnable */

/** @param {{ at: string, isOpen?: boolean }} props */
export function WithdrawalNotice({ at, isOpen }) {
  const received = t('We received your withdrawal on {time}.', { time: deadline(at) });
  return html`<${Notice} tone="good" text=${isOpen ? `${received} ${t('We’ll tell you the next steps.')}` : received} />`;
}

export function WithdrawalPeriod() {
  const days = shopRules.consumer.withdrawal?.days;
  return !!days && html`<p class="small dim">${t('{days}-day right of withdrawal from delivery, without a reason', { days })}</p>`;
}

function WithdrawalCosts() {
  const keepsFee = shopRules.consumer.withdrawal?.refunds_shipping === false;
  return html`
    <p class="small dim">
      ${keepsFee && t('After shipping, its fee is not refunded.')} ${t('Our return policy says who pays for the return.')}
    </p>
  `;
}

function PublicForm() {
  const { values, field, submits, isBusy, problem } = useForm({});
  const [receivedAt, setReceivedAt] = useState('');
  const submit = async () => {
    const body = Object.fromEntries(Object.entries(values).map(([name, text]) => [name, text.trim()]));
    setReceivedAt((await send('POST', '/revocations', body)).received_at);
  };

  return html`
    <div class="sections narrow entrance">
      <div class="stack">
        <h1 class="big">${t('Withdrawal from your order')}</h1>
        ${receivedAt ? html`
          <${WithdrawalNotice} at=${receivedAt} isOpen />
          <p class="as-typed" dir="auto">
            ${[values.name, values.order_no, values.email, values.items].filter(Boolean).join('\n')}
          </p>
          <p class="dim">${t('Keep this page until our e-mail has arrived.')}</p>
          <a href=${`${link('/account')}#find`}>${t('Not shipped yet? Open your order to stop it at once.')}</a>
          <a class="btn" href=${link('/')}>
            ${t('Continue shopping')}
          </a>
        ` : html`
          <p class="dim">${t('You need no reason. Enter the e-mail address that you ordered with.')}</p>
          <${WithdrawalPeriod} />
          <${WithdrawalCosts} />
          <form class="stack" ...${submits(submit)}>
            <${Text} required maxlength=${100} autocomplete="name" label=${t('Name')} ...${field('name')} />
            <${Text}
              required
              maxlength=${100}
              label=${t('Order number')}
              help=${t('If you don’t have it, enter the date of your order.')}
              ...${field('order_no')}
            />
            <${Text} required type="email" autocomplete="email" label=${t('E-mail')} ...${field('email')} />
            <${Text}
              lines=${2}
              maxlength=${1000}
              label=${t('Which items?')}
              help=${t('Leave this empty for the whole order.')}
              ...${field('items')}
            />
            <${Failure} of=${problem} />
            <button class="btn" data-kind="main" data-size="l" aria-busy=${isBusy}>
              ${t('Confirm withdrawal from the contract')}
            </button>
          </form>
        `}
      </div>
    </div>
  `;
}

/** @param {{ returnable: Returnable, token?: string, onClose: () => void, onDone: () => Promise<void> }} props */
export function OrderWithdrawal({ returnable, token, onClose, onDone }) {
  const { submits, isBusy, problem } = useForm({});
  const [units, setUnits] = useState(/** @type {Record<number, number>} */ ({}));
  const lines = returnable.lines
    .map(line => ({
      ...line,
      max: line.shipped + line.unshipped,
      isExcepted: returnable.withdrawal?.excepted_line_ids.includes(line.line_id),
    }))
    .filter(line => line.max > 0)
    .map(line => ({ ...line, quantity: line.isExcepted ? 0 : (units[line.line_id] ?? line.max) }));
  const chosen = lines.filter(line => line.quantity > 0).map(({ line_id, quantity }) => ({ line_id, quantity }));
  // Only a withdrawal from the whole order also means its additions and replacements.
  const body = lines.every(line => line.quantity === line.max) ? {} : { lines: chosen };
  const submit = () => send('POST', `/orders/${returnable.order_no}/revoke`, body, token).then(onDone);

  return html`
    <form class="sections" ...${submits(submit)}>
      <fieldset>
        <legend>${t('Which items?')}</legend>
        <ul class="records returned">
          ${lines.map(({ line_id, name, picture, max, quantity, isExcepted, field_entries }) => html`
            <li key=${line_id}>
              <${Thumb} of=${picture} name=${name} size="l" />
              <span class="two-lines">
                <b dir="auto">${name}</b>
                <${Entries} of=${{ field_entries }} />
                ${isExcepted && html`<small class="faint">${t('Sold without the right of withdrawal')}</small>`}
              </span>
              ${!isExcepted && html`
                <${Stepper}
                  eager
                  label=${name}
                  value=${quantity}
                  max=${max}
                  onInput=${(/** @type {number} */ n) => setUnits({ ...units, [line_id]: n })}
                />
              `}
            </li>
          `)}
        </ul>
      </fieldset>
      <${Failure} of=${problem} />
      <${WithdrawalCosts} />
      <div class="pay-now">
        <p>${t('We cancel items that have not been shipped. We refund the others when you have sent them back.')}</p>
        <div class="btn-row">
          <button type="button" class="btn" data-size="l" onClick=${onClose}>
            ${t('Back')}
          </button>
          <button class="btn" data-kind="main" data-size="l" disabled=${!chosen.length} aria-busy=${isBusy}>
            ${t('Confirm withdrawal from the contract')}
          </button>
        </div>
      </div>
    </form>
  `;
}

export const start = starter(PublicForm);
