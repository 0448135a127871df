// Credits to wallets that need approval. They are requested on the page of their customer.

import { send } from '../lib/api.js';
import { money } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { href } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html, useState } from '../../browser/lib/ui.js';
import { Button } from '../components/actions.js';
import { RefundTabs, useNeedsOther } from '../components/approval.js';
import { statusBadge, Time } from '../../browser/components/basic.js';
import { FormDialog } from '../components/dialog-form.js';
import { Text } from '../../browser/components/fields.js';
import { Page, Pairs } from '../components/page.js';
import { Principal } from '../components/payments.js';
import { Empty } from '../components/state.js';
import { DataTable } from '../components/table.js';

/** @typedef {import('../../browser/types').WalletCredit | import('../../browser/types').BalanceAdjustment} Credit */
/** @typedef {{ label: string, cell: (credit: any) => any }} Holder */
/** @typedef {{ credit: Credit, step: 'approve' | 'reject' }} Review */

const PATH = '/wallet-credits';

/** @returns {import('../lib/payments.js').Statuses} */
const statuses = () => ({
  REQUESTED: [t('To approve'), 'warn', 'wait'],
  APPROVED: [t('Approved'), 'good', 'full'],
  REJECTED: [t('Rejected'), '', 'stop'],
});

export default function WalletCredits() {
  const cell = (/** @type {any} */ one) => html`<a href=${href(`/customers/${one.account_id}`)}>${one.account_name}</a>`;
  return html`
    <${Page} title=${t('Refunds')} call=${{ path: PATH }}>
      <${RefundTabs} />
      <${CreditTable}
        path=${PATH}
        label=${t('Wallet credits')}
        needs="refunds:approve"
        holder=${{ label: t('Customer'), cell }}
        empty=${
          html`<${Empty} icon="wallet" title=${t('No credits to approve')}>
            ${t('Credits to customers’ wallets appear here if they need a second person.')}
          <//>`
        }
      />
    <//>
  `;
}

/** @param {{ path: string, label: string, needs: string, holder: Holder, empty: any }} props `needs`: the permission of a reviewer. */
export function CreditTable({ path, label, needs, holder, empty }) {
  const [review, setReview] = useState(/** @type {Review | null} */ (null));
  const needsOther = useNeedsOther();
  /** @param {Credit} credit */
  const state = credit =>
    credit.status === 'REQUESTED' && may(needs) && !needsOther(credit.requested_by) ? html`
      <span class="line">
        <${Button} size="s" icon="x" onClick=${() => setReview({ credit, step: 'reject' })}>
          ${t('Reject')}
        <//>
        <${Button} size="s" icon="check" onClick=${() => setReview({ credit, step: 'approve' })}>
          ${t('Approve')}
        <//>
      </span>
    ` : (
      statusBadge(statuses(), credit.status)
    );
  /** @type {import('../components/table.js').Column[]} */
  const columns = [
    { id: 'holder', tight: true, phone: 'title', ...holder },
    { id: 'at', label: t('Date'), tight: true, cell: one => html`<${Time} at=${one.created_at} exact />` },
    { id: 'by', label: t('Requested by'), tight: true, phone: 'sub', cell: one => html`<${Principal} id=${one.requested_by} />` },
    {
      id: 'reason',
      label: t('Reason'),
      cut: true,
      width: '40%',
      cell: one => [one.reason, one.rejection].filter(Boolean).join(' · '),
    },
    { id: 'reviewer', label: t('Reviewed by'), tight: true, cell: one => one.reviewed_by && html`<${Principal} id=${one.reviewed_by} />` },
    {
      id: 'amount',
      label: t('Amount'),
      end: true,
      tight: true,
      phone: 'end',
      cell: one => html`<b class="strong">${money(one.amount)}</b>`,
    },
    { id: 'status', label: t('Status'), tight: true, phone: 'state', cell: state },
  ];
  return html`
    <${DataTable}
      id=${path.slice(1)}
      count=${false}
      views=${[
        { label: t('All'), query: {} },
        { label: t('To approve'), query: { status_in: 'REQUESTED' } },
      ]}
      ...${{ path, label, columns, empty }}
    />
    ${review && html`<${ReviewDialog} ...${{ ...review, path, holder }} onClose=${() => setReview(null)} />`}
  `;
}

/** @param {Review & { path: string, holder: Holder, onClose: () => void }} props */
function ReviewDialog({ credit, step, path, holder, onClose }) {
  const isApproval = step === 'approve';
  const facts = [
    [holder.label, holder.cell(credit)],
    [t('Amount'), money(credit.amount)],
    [t('Requested by'), html`<${Principal} id=${credit.requested_by} />`],
    [t('Reason'), credit.reason],
  ];
  return html`
    <${FormDialog}
      title=${isApproval ? t('Approve credit') : t('Reject credit')}
      verb=${isApproval ? t('Add {amount}', { amount: money(credit.amount) }) : t('Reject')}
      done=${isApproval ? t('Approved') : t('Rejected')}
      write=${(/** @type {object} */ values) => send('POST', `${path}/${credit.id}/${step}`, values)}
      onClose=${onClose}>
      ${(/** @type {import('../components/form.js').Binder} */ field) => html`
        <${Pairs} of=${facts} />
        ${!isApproval && html`<${Text} autofocus ...${field('reason', t('Reason for the rejection'))} />`}
      `}
    <//>
  `;
}
