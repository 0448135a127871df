// An after-sales case as its buyer sees it: where it stands, and what to do next.

import { Badge } from '../../browser/components/basic.js';
import { Text } from '../../browser/components/fields.js';
import { deadline, money, time } from '../../browser/lib/format.js';
import { kindOf, outcomeOf, REASON_CHARS_MAX } from '../../browser/lib/fulfilment.js';
import { t } from '../../browser/lib/i18n.js';
import { html, useState } from '../../browser/lib/ui.js';
import { send } from './api.js';
import { giftNoteOf, outlookOf } from './case-request.js';
import { useForm } from './form.js';
import { Failure, link, useAction } from './page.js';
import { Photos, usePhotos } from './photos.js';

/** @typedef {import('../../browser/lib/fulfilment.js').Case} Case */
/** @typedef {Case & { owesDifference: boolean }} OwnCase */
/** @typedef {(step: string, body?: object) => Promise<unknown>} Take */

/** Returns a label, its tone and a sentence. A failed refund is shown as in progress: the shop still owes it. @param {OwnCase} one */
function standingOf(one) {
  if (one.waived)
    return [
      t('Received'),
      'good',
      t('Your items are back with us. You don’t have to pay {amount} for them.', { amount: money(one.waived) }),
    ];
  const values = { amount: money(one.amount), time: one.deadline && deadline(one.deadline) };
  const checking = [t('Received'), 'info', t('Your items have arrived. We’re checking them.')];
  const refunding = [t('Refund pending'), 'info', `${t('We’ll pay {amount} back to you.', values)} ${giftNoteOf(one)}`];
  /** @type {Record<string, string[]>} */
  const texts = {
    REQUESTED: [t('In review'), 'info', `${t('We’ll answer here by {time}.', values)} ${outlookOf(one)}`],
    REJECTED: [t('Declined'), 'bad', t('We’re sorry, we can’t accept this request.')],
    CANCELLED: [t('Withdrawn'), '', t('This request was withdrawn.')],
    AWAITING_RETURN: [
      one.revocation ? t('To send back') : t('Approved'),
      'warn',
      t('Please send the items to this address and enter the tracking number by {time}.', values),
    ],
    IN_TRANSIT: [t('Sent back'), 'info', t('We’re waiting for your parcel {no}.', { no: one.return_parcel?.tracking_no })],
    RECEIVED: checking,
    INSPECTED: one.owesDifference
      ? [t('Received'), 'warn', t('We have checked your items. We’ll ship the replacement when you have paid the difference.')]
      : checking,
    REFUNDING: refunding,
    REFUND_FAILED: refunding,
    REFUNDED: [t('Refunded'), 'good', `${t('We have refunded {amount}.', values)} ${giftNoteOf(one)}`],
    REPLACEMENT_SHIPPED: [t('Exchanged'), 'good', t('We have shipped your replacement.')],
    CLOSED: [t('Closed'), '', t('This request was closed without a return.')],
  };
  return texts[outcomeOf(one)];
}

/** @param {{ one: OwnCase, number: number, token?: string, onChange: () => Promise<void> }} props */
export function CasePanel({ one, number, token, onChange }) {
  const { isBusy, problem, on } = useAction();
  const [isAppealing, setAppealing] = useState(false);
  const [label, tone, text] = standingOf(one);
  const can = (/** @type {string} */ step) => one.allowed_actions?.includes(step);
  /** @type {Take} */
  const take = (step, body = {}) => send('POST', `/aftersales/${one.id}/${step}`, body, token).finally(onChange);
  const messages = [
    ...(one.reason ? [{ status: 'REQUESTED', note: one.reason }] : []),
    ...one.history.slice(1).filter(step => step.note && step.by !== 'system'),
  ];
  const replacement =
    link(`/o/${one.replacement_order_no}`) + (one.replacement_order_token ? `#${one.replacement_order_token}` : '');
  return html`
    <section class="panel" aria-label=${t('Request {n}', { n: number })}>
      <header>
        <h2>${kindOf(one).title}</h2>
        <${Badge} tone=${tone}>${label}<//>
        <p>${time(one.created_at)}</p>
      </header>
      <p class="strong" aria-live="polite">
        ${text}
      </p>
      ${can('buyer-ship') && html`
        <address class="as-typed">${one.return_address || t('Please ask the shop for its return address.')}</address>
      `}
      ${can('buyer-ship') && one.amount.amount > 0 && html`<p>${t('Expected refund: {amount}', { amount: money(one.amount) })}</p>`}
      <ul class="dim">
        ${one.lines.map(({ quantity, name, exchange }) => html`
          <li>${`${quantity} × ${name}${exchange ? ` → ${exchange.name}` : ''}`}</li>
        `)}
      </ul>
      <dl class="pairs">
        ${messages.map(({ status, note }) => html`
          <dt>${status === 'REQUESTED' ? t('Your reason') : t('Our answer')}</dt>
          <dd class="as-typed" dir="auto">
            ${note}
          </dd>
        `)}
      </dl>
      ${one.evidence.length > 0 && html`<${Photos} of=${one.evidence_urls ?? []} />`}
      ${can('buyer-ship') && html`<${ReturnParcel} take=${take} />`}
      ${can('appeal') && isAppealing && html`<${Appeal} ...${{ one, token, take }} />`}
      <${Failure} of=${problem} />
      <div class="btn-row">
        ${one.replacement_order_no && html`
          <a class="btn" data-kind=${one.owesDifference && !can('buyer-ship') ? 'main' : undefined} href=${replacement}>
            ${one.owesDifference
              ? t('Pay the difference of {amount}', { amount: money(one.surcharge) })
              : t('View the replacement')}
          </a>
        `}
        ${can('appeal') && !isAppealing && html`
          <button class="btn" onClick=${() => setAppealing(true)}>
            ${t('Ask us to reconsider')}
          </button>
        `}
        ${can('cancel') && html`
          <button
            class="btn"
            aria-busy=${isBusy}
            onClick=${on(
              async () =>
                confirm(one.revocation ? t('Keep the items, without a refund?') : t('Withdraw this request?')) && take('cancel'),
            )}>
            ${one.revocation ? t('Keep the items') : t('Withdraw request')}
          </button>
        `}
      </div>
    </section>
  `;
}

/** @param {{ take: Take }} props */
function ReturnParcel({ take }) {
  const { values, field, submits, isBusy, problem } = useForm({});
  return html`
    <form
      class="return-parcel"
      ...${submits(() => take('buyer-ship', { carrier: values.carrier.trim(), tracking_no: values.tracking_no.trim() }))}>
      <${Text} required label=${t('Carrier')} ...${field('carrier')} />
      <${Text} required autocomplete="off" label=${t('Tracking number')} ...${field('tracking_no')} />
      <button class="btn" data-kind="main" data-size="l" aria-busy=${isBusy}>
        ${t('I’ve sent the parcel')}
      </button>
    </form>
    <${Failure} of=${problem} />
  `;
}

/** @param {{ one: Case, token?: string, take: Take }} props */
function Appeal({ one, token, take }) {
  const { values, field, submits, isBusy, problem } = useForm({});
  const photos = usePhotos(one.order_no, token);
  return html`
    <form class="stack" ...${submits(() => take('appeal', { reason: values.reason.trim(), evidence: photos.hashes }))}>
      <${Text}
        required
        lines=${3}
        maxlength=${REASON_CHARS_MAX}
        label=${t('What should we know?')}
        help=${t('You can ask once.')}
        ...${field('reason')}
      />
      ${photos.field}
      <${Failure} of=${problem} />
      <div>
        <button class="btn" data-kind="main" disabled=${photos.isBusy} aria-busy=${isBusy}>
          ${t('Send request')}
        </button>
      </div>
    </form>
  `;
}
