// The differences of a reconciliation, each with what to do about it.

import { useList } from '../../lib/api.js';
import { money } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { session } from '../../lib/session.js';
import { html } from '../../../browser/lib/ui.js';
import { ActionButtons } from '../../components/actions.js';
import { Badge } from '../../../browser/components/basic.js';
import { Text } from '../../../browser/components/fields.js';
import { Card, Pairs } from '../../components/page.js';
import { copyable, orderLink, Principal } from '../../components/payments.js';
import { Banner, Fault } from '../../components/state.js';

/** @typedef {import('../../../browser/types').Difference} Difference */

const kinds = () => ({ PAYMENT: t('Payment'), REFUND: t('Refund'), REVERSAL: t('Reversal') });

const classes = () => ({
  MISSING_LOCAL: t('Missing in the shop'),
  MISSING_REMOTE: t('Missing at the provider'),
  AMOUNT: t('Amounts differ'),
  STATUS: t('Statuses differ'),
  DUPLICATE: t('Listed twice'),
});

const advice = () => ({
  QUERY_PAYMENT: t(
    'The provider has the money, but the shop has not booked it. Open the payment, ask the provider, then compare again.',
  ),
  CHECK_REFUND: t('The provider has paid this refund. Make sure that the buyer is not paid a second time.'),
  FIND_ORIGIN: t('This was made outside the shop. Look up its number at the provider.'),
  ASK_PROVIDER: t('The shop has booked this, but the statement lacks it. Put the order on hold and contact the provider.'),
  SETTLE_AMOUNT: t(
    'If the shop has not booked the payment, return all of it at the provider. Otherwise, settle the difference there.',
  ),
  REFUND_DUPLICATE: t('The buyer was charged twice. Refund one of the charges at the provider.'),
  REVIEW_REVERSAL: t('The provider has reversed a transaction, such as after a dispute. Review the case there.'),
  COMPARE_EARLIER_DAY: t('This may be in an earlier statement. Reconcile the days before, then compare again.'),
  BOOK_REFUND: t('This refund was made at the provider. Book it, so that the order and the ledger know of it.'),
  BOOK_FAILED_REFUND: t('A refund that was made at the provider has come back. Book it: you owe the money again.'),
  BOOK_DISPUTE: t('The provider withholds the money of a disputed payment. Book it, and answer the dispute there.'),
  BOOK_CHARGEBACK: t('The payment was taken back. Book it, so that the order no longer counts as paid.'),
  BOOK_WON_DISPUTE: t('You have won a dispute, and its money is back. Book it.'),
});

/** @param {{ of: import('../../../browser/types').Reconciliation }} props */
export function Differences({ of: { id, unlisted_differences: n } }) {
  const path = `/reconciliations/${id}/differences`;
  const { data, error } = useList(path);
  if (!error && !data?.data.length) return null;
  /** @type {Difference[]} */
  const all = data?.data ?? [];
  const openFirst = all.toSorted((a, b) => Number(!!a.resolution) - Number(!!b.resolution));
  return html`
    <${Card} title=${t('Differences found')} foot=${n > 0 && t('{n} more are not listed.', { n })} flush>
      ${error ? html`<${Fault} error=${error} />` : openFirst.map(one => html`<${Row} key=${one.id} of=${one} path=${`${path}/${one.id}`} />`)}
    <//>
  `;
}

/** @param {{ of: Difference, path: string }} props */
function Row({ of: one, path }) {
  const { resolution, suggested_action: action } = one;
  /** @type {import('../../components/actions.js').Action} */
  const resolve = {
    path: 'resolve',
    when: !resolution && !action.startsWith('BOOK_'),
    plain: true,
    icon: 'check',
    label: t('Mark as resolved'),
    note: t('This records your explanation. It moves no money.'),
    done: t('Resolved'),
    required: ['note'],
    form: field => html`<${Text} autofocus ...${field('note', t('Explanation'))} />`,
  };
  const bookedAs = action.endsWith('_REFUND') ? t('Refund at the provider') : t('Dispute');
  const isUnbooked = action.startsWith('BOOK_') && !one.reversal_id;
  const isOwnUpload = !!one.uploaded_by && one.uploaded_by === session.value?.staff.id;
  /** @type {import('../../components/actions.js').Action} */
  const book = {
    path: 'resolve',
    when: isUnbooked && !isOwnUpload,
    main: true,
    icon: 'landmark',
    label: t('Book it'),
    title: `${kinds()[one.kind]} · ${one.remote ? money(one.remote) : one.provider_ref}`,
    form: () => html`
      <p>${t('The ledger and the order will then match the provider. An order that is not shipped may be held or cancelled.')}</p>
    `,
    done: t('Booked'),
    body: () => ({ book: true }),
  };
  return html`
    <div class="card-part stack" data-gap="s">
      <div class="line" data-wrap>
        <b class="strong">${`${kinds()[one.kind]} · ${classes()[one.class]}`}</b>
        ${resolution && !isUnbooked && html`
          <${Badge} tone="good" glyph="full">
            ${one.reversal_id ? t('Booked') : t('Resolved')}
          <//>
        `}
      </div>
      ${(!resolution || isUnbooked) && html`<p class="small dim">${advice()[action]}</p>`}
      ${isUnbooked && one.uploaded_by && html`
        <${Banner}
          tone="warn"
          text=${t('Only an uploaded file has this row.')}
          detail=${
            isOwnUpload
              ? t('You uploaded it, so somebody else has to book it.')
              : t('Look it up at the provider before you book it.')
          }
        />
      `}
      <${Pairs}
        of=${[
          [t('In the shop'), one.local ? money(one.local) : '–'],
          [t('At the provider'), one.remote ? money(one.remote) : '–'],
          one.order_no && [t('Order'), orderLink(one.order_no)],
          one.number && [t('Shop’s number'), copyable(one.number)],
          one.provider_ref && [t('Provider’s number'), copyable(one.provider_ref)],
          one.line && [t('Line in the file'), one.line],
          one.uploaded_by && [t('Uploaded by'), html`<${Principal} id=${one.uploaded_by} />`],
          one.reversal_id && [t('Booked as'), html`<a href=${href(`/reversals/${one.reversal_id}`)}>${bookedAs}</a>`],
          resolution?.note && [t('Explanation'), resolution.note],
          resolution && [t('Reviewed by'), html`<${Principal} id=${resolution.by} />`],
        ]}
      />
      ${(!resolution || isUnbooked) && html`
        <div class="btn-row">
          ${action === 'QUERY_PAYMENT' && html`
            <a class="btn" href=${href(`/payments/${encodeURIComponent(one.number)}`)}>
              ${t('Open the payment')}
            </a>
          `}
          <${ActionButtons} of=${[book, resolve]} path=${path} needs="payments:write" />
        </div>
      `}
    </div>
  `;
}
