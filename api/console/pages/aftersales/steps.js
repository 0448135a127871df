// What staff can do with a case. The server lists the steps that this person may take in `allowed_actions`.

import { useResource } from '../../lib/api.js';
import { money } from '../../../browser/lib/format.js';
import { OWN_DELIVERY, REASON_CHARS_MAX, valueOf } from '../../../browser/lib/fulfilment.js';
import { t } from '../../../browser/lib/i18n.js';
import { useKeys } from '../../lib/keys.js';
import { isUnpaid } from '../../../browser/lib/orders.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { ActionButtons, Button } from '../../components/actions.js';
import { Amount, Check, Stepper, Text } from '../../../browser/components/fields.js';
import { Group, Optional } from '../../components/inputs.js';
import { ItemLine } from '../../components/item-line.js';
import { locationOptions, useLocations } from '../../components/locations.js';
import { ActionDialog } from '../../components/overlay.js';
import { parcelFields, usualCarrier } from '../../components/shipping.js';
import { useSkus } from '../../components/skus.js';
import { isDecided } from './decisions.js';
import { PayingDialog } from './paying.js';
import { AppealDialog } from './photos.js';
import { receiveAndRefund } from './receive-and-refund.js';
import { obstacleTexts } from './words.js';

/** @typedef {import('../../../browser/lib/fulfilment.js').Case} Case */
/** @typedef {import('../../components/form.js').Binder} Binder */
/** @typedef {import('../../../browser/types').Order} Order */

/** @param {Case} one */
const isFromBuyer = one => !!one.return_parcel || one.history[0].by === 'buyer';

/** @param {Case} one @param {string} step */
const allows = (one, step) => !!one.allowed_actions?.includes(step);

/** @param {{ one: Case, order?: Order, replacement?: Order, onDecide: (step: string, body: object) => void }} props */
export function CaseSteps({ one, order, replacement, onDecide }) {
  const [rejecting, setRejecting] = useState(false);
  const canDecide = (/** @type {string} */ step) => one.status === 'REQUESTED' && allows(one, step) && !isDecided(one);
  const { data: settings } = useResource(!may('refunds:write') && may('settings:read') && '/config/aftersales');
  const granted = (one.type === 'EXCHANGE' ? valueOf(one) : one.amount).amount + (order?.refunded?.amount ?? 0);
  const skus = useSkus(canDecide('approve') && may('stock:read') ? one.lines.flatMap(line => line.exchange?.sku_id ?? []) : []);
  const isShort = one.lines.some(({ exchange, quantity }) => {
    const stock = exchange && skus[exchange.sku_id];
    return !!stock && stock.counts_stock !== false && stock.available < quantity;
  });
  const isAboveLimit = granted > settings?.support_limit_minor;
  // The server would refuse too, but only after the time for undoing.
  const canApprove = canDecide('approve') && !isAboveLimit && !isShort;
  // A held key or a double click would approve the next case too.
  const approve = (/** @type {any} */ event) =>
    canApprove && !event.repeat && event.detail < 2 && onDecide('approve', { expected_amount: one.amount });
  useKeys({ a: approve, r: () => setRejecting(canDecide('reject')) });
  if (isDecided(one)) return html`<footer class="small dim">${t('Your decision is sent in a few seconds.')}</footer>`;
  const awaitsSurcharge = !!replacement && isUnpaid(replacement);
  const mayShip = replacement ? !awaitsSurcharge : !one.surcharge.amount;
  const hints = [
    awaitsSurcharge && t('The replacement can be shipped when the buyer has paid the difference.'),
    awaitsSurcharge && allows(one, 'refund') && t('If the buyer doesn’t pay, refund instead: that frees the reserved stock.'),
    canDecide('approve') && isShort && t('The replacement may be out of stock. “Approve with a message” checks that at once.'),
    canDecide('approve') && isAboveLimit && t('Somebody who may give refunds has to approve this.'),
    canApprove && effectOfApproval(one),
    ...(one.obstacles ?? []).map(obstacle => obstacleTexts()[obstacle]),
  ];
  const hint = hints.filter(Boolean).join(' ');
  return html`
    <footer>
      ${canApprove && html`
        <${Button} icon="check" kind="main" onClick=${approve}>
          ${t('Approve')}
          <kbd class="not-phone" aria-hidden="true">
            A
          </kbd>
        <//>
      `}
      ${canDecide('reject') && html`
        <${Button} icon="x" onClick=${() => setRejecting(true)}>
          ${t('Reject')}
          <kbd class="not-phone" aria-hidden="true">
            R
          </kbd>
        <//>
      `}
      <${ActionButtons}
        of=${[receiveAndRefund(one, order), ...handling(one, mayShip, order), ...settling(one, awaitsSurcharge)].map(step => ({
          ...step,
          when: step.when !== false && allows(one, step.path),
          dialog: step.terms ? payingDialog(one, step) : step.dialog,
        }))}
        path=${`/aftersales/${one.id}`}
        needs="orders:read"
      />
      ${hint && html`<p class="small faint">${hint}</p>`}
    </footer>
    ${rejecting && canDecide('reject') && html`
      <${Reject}
        one=${one}
        onClose=${() => setRejecting(false)}
        onReject=${(/** @type {string} */ reason) => {
          setRejecting(false);
          onDecide('reject', { reason });
        }}
      />
    `}
  `;
}

/** @param {Case} one */
function effectOfApproval(one) {
  if (one.type === 'EXCHANGE') return t('Approving reserves the replacement and asks the buyer to send the items back.');
  if (one.type === 'RETURN_REFUND') return t('Approving asks the buyer to send the items back. You refund after the inspection.');
  return t('Approving refunds {amount}. Nothing is sent back.', { amount: money(one.amount) });
}

/** @param {{ one: Case, onClose: () => void, onReject: (reason: string) => void }} props */
function Reject({ one, onClose, onReject }) {
  const [reason, setReason] = useState('');
  const usual = [t('The photos don’t show the defect'), t('The item has been used'), t('The parcel was delivered complete')];
  return html`
    <${ActionDialog}
      title=${t('Reject this request?')}
      note=${one.appealed ? t('The buyer sees this.') : t('The buyer sees the reason, and can appeal once.')}
      verb=${t('Reject')}
      ready=${!!reason.trim()}
      onRun=${() => onReject(reason.trim())}
      onClose=${onClose}>
      <${Text} autofocus label=${t('Reason')} maxlength=${REASON_CHARS_MAX} value=${reason} onInput=${setReason} />
      <div class="line" data-wrap>
        ${usual.map(text => html`
          <button type="button" class="chip" onClick=${() => setReason(text)}>
            ${text}
          </button>
        `)}
      </div>
    <//>
  `;
}

/**
 * @typedef {Omit<import('../../components/actions.js').Action, 'when'> & { when?: boolean, terms?: (values: any) => object | false }} Step
 *   A step that decides money has `terms`: the body of its dry run, or false while the form is incomplete.
 */

/** @param {Case} one @param {Step} step @returns {(onClose: () => void) => any} */
const payingDialog = (one, step) => onClose => html`<${PayingDialog} id=${one.id} ...${{ step, onClose }} />`;

/** @param {Binder} field */
const message = field => html`<${Text} ...${field('note', t('Message to the buyer'))} />`;

/** Returns the steps that concern goods. @param {Case} one @param {boolean} mayShip @param {import('../../../browser/types').Order} [order] @returns {Step[]} */
const handling = (one, mayShip, order) => [
  {
    path: 'receive',
    main: true,
    plain: true,
    icon: 'package-open',
    label: t('Receive return'),
    note: t('Do this when the parcel has arrived. Stock changes only with the inspection.'),
    done: t('Return received'),
    form: message,
  },
  {
    path: 'inspect',
    main: true,
    icon: 'clipboard-check',
    label: t('Inspect'),
    verb: t('Finish inspection'),
    done: t('Inspected'),
    note: [
      t('Units that are neither damaged nor missing go back on sale.'),
      one.personalised_line_ids ? t('Personalised items are entered as damaged, so that they are not sold again.') : '',
      one.type === 'RETURN_REFUND' && !valueOf(one).amount && !isFromBuyer(one)
        ? t('If this is an unpaid parcel that was not delivered, its items are no longer charged.')
        : '',
    ].join(' '),
    initial: {
      lines: one.lines.map(({ line_id, quantity }) => {
        const damaged = one.personalised_line_ids?.includes(line_id) ? quantity : 0;
        return { line_id, good: quantity - damaged, damaged, lost: 0 };
      }),
    },
    form: field => html`
      ${one.lines.map((line, at) => html`
        <${Inspection}
          line=${{ ...line, field_entries: order?.lines[line.line_id - 1]?.field_entries }}
          ...${field(`lines/${at}`, line.name)}
        />
      `)}
      <${Place} ...${field('location_id', t('Put into stock at'))} none=${t('Where they were shipped from')} />
      ${message(field)}
    `,
  },
  {
    path: 'ship-replacement',
    when: mayShip,
    main: true,
    icon: 'truck',
    label: t('Ship replacement'),
    done: t('Replacement shipped'),
    // The carrier changes no amount.
    terms: () => ({ carrier: OWN_DELIVERY }),
    initial: { carrier: usualCarrier() },
    required: ['carrier'],
    form: field => html`
      ${parcelFields(field)}
      <${Place} ...${field('location_id', t('Ship from'))} none=${t('Where it is reserved')} />
    `,
  },
  {
    path: 'buyer-ship',
    icon: 'truck',
    label: t('Enter the return’s tracking number'),
    verb: t('Save'),
    required: ['carrier', 'tracking_no'],
    form: field => html`
      <${Text} autofocus ...${field('carrier', t('Carrier'))} />
      <${Text} ...${field('tracking_no', t('Tracking number'))} />
    `,
  },
];

/** Returns the steps that pay money or end the case. @param {Case} one @param {boolean} awaitsSurcharge @returns {Step[]} */
function settling(one, awaitsSurcharge) {
  const isExchange = one.type === 'EXCHANGE';
  const isFixed = isExchange || !one.shipped;
  const isUnpaidReturn = one.status === 'INSPECTED' && allows(one, 'close');
  const isRetry = one.status === 'REFUND_FAILED';
  const value = valueOf(one);
  const amount = one.agreed_amount ?? value;
  const failed = one.refunds.reduce((sum, refund) => sum + (refund.status === 'FAILED' ? refund.amount.amount : 0), 0);
  /** An amount that was left as it is remains the server's to calculate. @param {any} values */
  const body = values => ({ ...values, amount: values.amount.amount === amount.amount ? undefined : values.amount });
  const adjustable = {
    initial: { amount, shipping: one.shipping },
    body,
    /** @param {any} values */
    terms: values => values.amount.amount !== undefined && body({ ...values, note: undefined }),
    /** @param {Binder} field */
    form: field => html`
      <${Amount}
        ...${field('amount', t('Refund for the items'))}
        help=${t('The buyer paid {amount} for them. The value of a kept gift may be deducted.', { amount: money(value) })}
      />
      <${Check}
        ...${field(
          'shipping',
          one.revocation ? t('Refund the whole shipping fee in any case') : t('Also refund the shipping fee'),
        )}
      />
      ${message(field)}
    `,
  };
  return [
    {
      path: 'approve',
      icon: 'pencil',
      label: isFixed ? t('Approve with a message') : t('Approve with changes'),
      verb: t('Approve'),
      done: t('Approved'),
      ...(isFixed ? { form: message, terms: () => ({}) } : adjustable),
    },
    {
      path: 'refund',
      when: isRetry,
      main: true,
      icon: 'refresh-cw',
      label: t('Retry the refund'),
      verb: t('Refund {amount}', { amount: money({ ...one.amount, amount: failed }) }),
      done: t('Refund started'),
    },
    {
      path: 'refund',
      when: !isRetry,
      main: !isExchange && !isUnpaidReturn,
      plain: awaitsSurcharge,
      icon: 'undo-2',
      label: isExchange ? t('Refund instead') : t('Refund'),
      done: t('Refund started'),
      note: isExchange
        ? t('The replacement is cancelled, and any difference that was paid for it is returned too. A refund cannot be undone.')
        : t('A refund cannot be undone.'),
      ...adjustable,
    },
    {
      path: 'reject',
      when: one.status === 'INSPECTED',
      danger: true,
      icon: 'ban',
      label: t('Reject the return'),
      note: t('The items leave your stock again. Send them back to the buyer.'),
      done: t('Rejected'),
      required: ['reason'],
      form: field => html`<${Text} autofocus ...${field('reason', t('Reason'))} help=${t('The buyer sees this.')} />`,
    },
    {
      path: 'appeal',
      icon: 'rotate-ccw',
      label: t('Appeal for the buyer'),
      dialog: onClose => html`<${AppealDialog} ...${{ one, onClose }} />`,
    },
    { path: 'cancel', danger: true, icon: 'circle-x', label: t('Withdraw for the buyer'), done: t('Withdrawn'), form: message },
    {
      path: 'close',
      // A buyer who has sent the items back has probably paid the carrier for them.
      main: isUnpaidReturn && (!!one.waived || !isFromBuyer(one)),
      icon: 'archive',
      label: t('Close case'),
      note:
        isUnpaidReturn && !one.waived
          ? t(
              'The items are no longer charged. If the buyer has paid for them, confirm the order’s payment and refund them instead.',
            )
          : t('Nothing more is refunded or replaced in this case.'),
      done: t('Closed'),
      form: message,
    },
  ];
}

/** A choice of location, in shops that have several. @param {import('../../components/form.js').Bound & { none: string }} props */
function Place({ onInput, ...more }) {
  const locations = useLocations();
  return (
    locations.length > 1 && html`
      <${Optional} ...${more} onInput=${(/** @type {string | null} */ id) => onInput(id ?? '')} options=${locationOptions(locations)} />
    `
  );
}

/** @param {import('../../components/form.js').Bound & { line: Case['lines'][number] }} props */
const Inspection = ({ line, value, onInput }) => html`
  <div class="inspection" role="group" aria-label=${line.name}>
    <${ItemLine} of=${line} note=${`${line.sku_code} · ${t('{n} unit|{n} units', { n: line.quantity })}`} />
    ${[
      ['damaged', t('Damaged')],
      ['lost', t('Missing')],
    ].map(([name, label]) => html`
      <${Group} label=${label}>
        <${Stepper}
          eager
          label=${label}
          value=${value[name]}
          max=${value[name] + value.good}
          onInput=${(/** @type {number} */ n) => onInput({ ...value, [name]: n, good: value.good + value[name] - n })}
        />
      <//>
    `)}
    <${Group} label=${t('Back on sale')}>
      <output>${value.good}</output>
    <//>
  </div>
`;
