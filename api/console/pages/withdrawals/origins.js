// Doubts about the money of a withdrawal: open cases that may take it back, and buyers whom the shop has assigned.

import { useResource } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html } from '../../../browser/lib/ui.js';
import { Card } from '../../components/page.js';
import { MoneyRow } from '../../components/payments.js';
import { caseStatuses, pageOfCase } from '../aftersales/words.js';

/** @typedef {import('../../../browser/types').Withdrawal} Withdrawal */

/** Number of rows of a card, those with the largest commissions. */
const ROWS_MAX = 10;

/** @template {{ commission: import('../../../browser/types').Money }} T @param {T[]} rows */
const largest = rows => [...rows].sort((a, b) => b.commission.amount - a.commission.amount).slice(0, ROWS_MAX);

/** @param {{ of: NonNullable<Withdrawal['assigned_buyers']>[number] }} props */
function AssignedBuyer({ of: { customer_id, commission, actor, actor_name } }) {
  const path = `/customers/${customer_id}`;
  const { data } = useResource(may('customers:read') && path);
  const name = actor_name ?? (actor?.startsWith('stf_') ? t('Staff') : t('A program'));
  return html`
    <${MoneyRow}
      icon="user-plus"
      name=${data?.name ?? t('Customer')}
      to=${data && href(path)}
      note=${t('Assigned by {name}', { name })}
      amount=${commission}
    />
  `;
}

/** @param {{ of: Withdrawal }} props */
export const Origins = ({ of: { open_cases: cases, assigned_buyers: buyers } }) => html`
  ${cases && html`
    <${Card}
      flush
      title=${t('{n} open case may take commission back|{n} open cases may take commission back', { n: cases.length })}>
      ${largest(cases).map(({ id, order_no, status, commission }) => html`
        <${MoneyRow}
          key=${id}
          icon="undo-2"
          name=${caseStatuses()[status][0]}
          to=${pageOfCase(id, order_no)}
          note=${t('Commission of the whole order')}
          amount=${commission}
        />
      `)}
    <//>
  `}
  ${buyers && html`
    <${Card} flush title=${t('{n} buyer was assigned, not invited|{n} buyers were assigned, not invited', { n: buyers.length })}>
      ${largest(buyers).map(one => html`
        <${AssignedBuyer} key=${one.customer_id + one.actor} of=${one} />
      `)}
    <//>
  `}
`;
