// The statements by which consumers withdraw from orders. Staff decide those that leave a doubt.

import { send, useResource } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { href, route } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Badge, Time } from '../../../browser/components/basic.js';
import { useWrite } from '../../components/edit.js';
import { Text } from '../../../browser/components/fields.js';
import { ActionDialog } from '../../components/overlay.js';
import { Page, Pairs, TabRow } from '../../components/page.js';
import { orderLink } from '../../components/payments.js';
import { Empty, Fault, Loading } from '../../components/state.js';
import { RevocationDialog } from '../order/revocation.js';

/** @typedef {import('../../../browser/types').OrderRevocation} Revocation */

const PAGE = '/aftersales/revocations';

const doubts = () => ({
  UNMATCHED: t('No order has this number and e-mail address. Make sure that the sender is the buyer.'),
  GUESSED: t('Wrong numbers or a rejected statement came first. Ask the buyer whether they sent this.'),
  UNCONFIRMED: t('Accept it to cancel the unshipped items. If you ship them, it becomes a return.'),
  LATE: t('It arrived after the deadline. A public holiday or a later delivery can extend that.'),
  BUSINESS: t('The buyer ordered as a business.'),
  ITEMS_IN_WORDS: t('Choose the items that the buyer means.'),
  EXCEPTED: t('Some products are personalised, or were sold without the right of withdrawal.'),
  ELSEWHERE: t('Some goods are in another case or a linked order. Handle them there.'),
  BLOCKED: t('The order did not allow it, or has a deposit.'),
});

export default function Revocations() {
  const { view, cursor } = route.value.query;
  const query = { open: view ? undefined : 1, cursor, limit: 20 };
  const { data, error } = useResource('/revocations', query);
  const [dialog, setDialog] = useState(/** @type {{ Form: Function, one?: Revocation, all?: Revocation[] } | null} */ (null));
  const unmatched = (data?.data ?? []).filter((/** @type {Revocation} */ one) => one.status === 'OPEN' && !one.order_no);

  return html`
    <${Page}
      width="narrow"
      title=${t('Withdrawals from orders')}
      back=${['/aftersales', t('After-sales')]}
      call=${{ path: '/revocations', query }}
      actions=${
        may('refunds:write') && html`
          <button class="btn" onClick=${() => setDialog({ Form: RevocationDialog })}>
            ${t('Record a withdrawal')}
          </button>
        `
      }>
      <div class="card">
        <${TabRow} label=${t('Views')}>
          <a href=${href(PAGE)} aria-current=${view ? undefined : 'page'}>
            ${t('To review')}
          </a>
          <a href=${href(PAGE, { view: 'all' })} aria-current=${view ? 'page' : undefined}>
            ${t('All')}
          </a>
        <//>
        ${error ? html`<${Fault} error=${error} />` : !data && html`<${Loading} rows=${4} />`}
        ${data?.data.length === 0 && html`
          <${Empty} icon="circle-check" title=${t('You’re all caught up')}>
            ${t('A withdrawal that matches its order and is in time takes effect by itself.')}
          <//>
        `}
        ${data?.data.map((/** @type {Revocation} */ one) => html`
          <${Entry} key=${one.id} one=${one} onOpen=${(/** @type {Function} */ Form) => setDialog({ Form, one })} />
        `)}
        ${unmatched.length > 1 && may('aftersales:write') && html`
          <div class="card-part">
            <button class="btn" onClick=${() => setDialog({ Form: CloseAll, all: unmatched })}>
              ${t('Close those without an order')}
            </button>
          </div>
        `}
        ${data?.has_more && html`
          <div class="card-part">
            <a href=${href(PAGE, { view, cursor: data.next_cursor })}>${t('Next')}</a>
          </div>
        `}
      </div>
      ${dialog && html`<${dialog.Form} one=${dialog.one} all=${dialog.all} onClose=${() => setDialog(null)} />`}
    <//>
  `;
}

/** @param {{ one: Revocation, onOpen: (Form: Function) => void }} props */
function Entry({ one, onOpen }) {
  const { statement, status, doubt } = one;
  const [label, tone] = { OPEN: [t('To review'), 'warn'], ACCEPTED: [t('Accepted'), 'good'], CLOSED: [t('Closed')] }[status];
  const scope = one.lines.length ? t('Chosen items') : doubt !== 'ITEMS_IN_WORDS' && t('The whole order');

  return html`
    <article class="card-part stack" data-gap="s">
      <div class="line" data-wrap>
        <b dir="auto">${statement?.name}</b>
        <${Badge} tone=${tone}>${label}<//>
        <span class="end small dim">
          <${Time} at=${one.created_at} exact />
        </span>
      </div>
      ${status === 'OPEN' && doubt && html`<p>${doubts()[doubt]}</p>`}
      ${status === 'OPEN' && one.needs_confirmation && html`
        <p>${t('The buyer has not confirmed sending this, so the order is not on hold.')}</p>
      `}
      <${Pairs}
        of=${[
          [t('Order'), one.order_no ? orderLink(one.order_no) : statement?.stated_no],
          statement?.email && [t('E-mail'), statement.email],
          [t('Items'), statement?.items || scope],
          one.until && [t('Deadline'), html`<${Time} at=${one.until} exact />`],
          one.note && [t('Note'), one.note],
          one.reply && [t('Reply to the sender'), one.reply],
        ]}
      />
      ${status === 'OPEN' && html`
        <div class="btn-row">
          ${may('refunds:write') && html`
            <button class="btn" onClick=${() => onOpen(RevocationDialog)}>
              ${t('Accept')}
            </button>
          `}
          ${may('aftersales:write') && html`
            <button class="btn" onClick=${() => onOpen(Close)}>
              ${t('Close without effect')}
            </button>
          `}
        </div>
      `}
    </article>
  `;
}

/** @param {{ one: Revocation, onClose: () => void }} props */
function Close({ one, onClose }) {
  const { busy, problem, run } = useWrite(onClose);
  const [note, setNote] = useState('');
  const [reply, setReply] = useState('');

  return html`
    <${ActionDialog}
      title=${t('Close without effect')}
      note=${t('Tell a buyer why you decline. Without a reply, no e-mail is sent.')}
      verb=${t('Close without effect')}
      ready
      ...${{ busy, problem, onClose }}
      onRun=${() => run(() => send('POST', `/revocations/${one.id}/close`, { note, reply }), t('Saved'))}>
      <${Text} lines=${3} maxlength=${1000} label=${t('Reply to the sender')} value=${reply} onInput=${setReply} />
      <${Text} lines=${2} label=${t('Note')} value=${note} onInput=${setNote} />
    <//>
  `;
}

/** @param {{ all: Revocation[], onClose: () => void }} props */
function CloseAll({ all, onClose }) {
  const { busy, problem, run } = useWrite(onClose);
  const [left, setLeft] = useState(all);
  const close = async () => {
    for (const [at, one] of left.entries()) {
      await send('POST', `/revocations/${one.id}/close`, {});
      setLeft(left.slice(at + 1));
    }
  };

  return html`
    <${ActionDialog}
      title=${t('Close those without an order')}
      note=${t('This closes those on this page, without a reply. Use it only for spam: a buyer may have mistyped the number.')}
      verb=${t('Close without effect')}
      ready
      ...${{ busy, problem, onClose }}
      onRun=${() => run(close, t('Saved'))}
    />
  `;
}
