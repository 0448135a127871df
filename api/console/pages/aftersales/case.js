// One after-sales case: what the buyer wants and why, and what has happened since.

import { useList, useResource } from '../../lib/api.js';
import { money } from '../../../browser/lib/format.js';
import { kindOf, lostLines } from '../../../browser/lib/fulfilment.js';
import { t } from '../../../browser/lib/i18n.js';
import { refundStatuses } from '../../lib/payments.js';
import { href, route } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html } from '../../../browser/lib/ui.js';
import { Badge, Icon, statusBadge, Time } from '../../../browser/components/basic.js';
import { ItemLine } from '../../components/item-line.js';
import { Pairs } from '../../components/page.js';
import { orderLink, pageOfDocument, Principal } from '../../components/payments.js';
import { CarrierName } from '../../components/shipping.js';
import { useSkus } from '../../components/skus.js';
import { Banner } from '../../components/state.js';
import { Timeline } from '../../../browser/components/timeline.js';
import { CaseSteps } from './steps.js';
import { caseBadge, caseStatuses, flagBanner, moneyOfCase, pageOfCase } from './words.js';

/** @typedef {import('../../../browser/lib/fulfilment.js').Case} Case */

/** @param {{ one: Case, onDecide: (step: string, body: object) => void }} props */
export function CaseView({ one, onDecide }) {
  const { data: replacement } = useResource(!!one.replacement_order_no && `/orders/${one.replacement_order_no}`);
  const { data: order } = useResource(`/orders/${one.order_no}`);
  const { data: parcels } = useList(!!order?.shipments && '/shipments', { order_no: one.order_no });
  const isLost = lostLines(parcels?.data).some(lost => one.lines.some(line => line.line_id === lost.line_id));
  const others = (order?.aftersales?.length ?? 1) - 1;
  const appeal =
    one.appealed && one.status === 'REQUESTED' && one.history.findLast(step => step.status === 'REQUESTED' && step.note)?.note;
  return html`
    <article class="case" aria-label=${kindOf(one).title} tabindex="0">
      <header aria-live="polite">
        <div class="only-phone">
          <a class="back" href=${href('/aftersales', { ...route.value.query, case: undefined })}>
            <${Icon} name="arrow-left" size="s" />
            ${t('All cases')}
          </a>
        </div>
        <div class="line" data-wrap>
          <h2>${kindOf(one).title}</h2>
          ${caseBadge(one)}
        </div>
        <div class="line small" data-wrap>
          ${one.customer_name && html`
            <a href=${href(`/customers/${one.customer_id}`)}>${one.customer_name}</a>
            <span class="faint">·</span>
          `}
          ${orderLink(one.order_no)}
          ${others > 0 && html`
            <span class="faint">·</span>
            <a href=${pageOfCase(one.id, one.order_no)}>${t('{n} other case|{n} other cases', { n: others })}</a>
          `}
        </div>
      </header>
      ${flagBanner(one)}
      ${one.expected_by && Date.parse(one.expected_by) <= Date.now() && html`
        <${Banner}
          tone="warn"
          text=${t('The buyer’s parcel has not arrived.')}
          detail=${t('Check its tracking number. If it was never sent, close the case: that frees any reserved replacement.')}
        />
      `}
      ${one.revocation && !one.reason && html`
        <${Banner}
          text=${t('The buyer has withdrawn from the order, and needs no reason.')}
          detail=${
            one.revocation.shipping_minor > 0 &&
            t('{amount} of shipping is refunded only when all goods of the order are back.', {
              amount: money({ ...one.amount, amount: one.revocation.shipping_minor }),
            })
          }
        />
      `}
      ${one.reason && html`<blockquote dir="auto">${one.reason}</blockquote>`}
      ${appeal && html`<${Banner} text=${t('The buyer has appealed against the rejection.')} detail=${appeal} />`}
      ${one.evidence.length > 0 && html`
        <div class="evidence">
          ${one.evidence_urls?.map((url, at) => html`
            <a key=${url} href=${url} target="_blank">
              <img src=${url.replace('?', '/480?')} alt=${t('Photo {n} from the buyer', { n: at + 1 })} width="132" height="132" />
            </a>
          `)}
        </div>
      `}
      <div class="stack case-lines">
        ${one.lines.map(line => html`
          <${Line}
            key=${line.line_id}
            of=${{ ...line, field_entries: order?.lines[line.line_id - 1]?.field_entries }}
            isUndecided=${one.status === 'REQUESTED'}
          />
        `)}
      </div>
      <${Pairs}
        of=${[
          ...moneyOfCase(one),
          one.compensated && [
            t('Already refunded'),
            html`
              <b class="strong warn">${money(one.compensated)}</b> ${t('for all ordered units of these items together')}
            `,
          ],
          [t('Shipment'), isLost ? html`<b class="strong bad">${t('Lost in transit')}</b>` : order && deliveryOf(order)],
          one.return_parcel && [
            t('Return parcel'),
            html`
              <${CarrierName} code=${one.return_parcel.carrier} /> · ${one.return_parcel.tracking_no}
            `,
          ],
          replacement && [
            t('Replacement'),
            html`<span class="line" data-wrap>
              ${orderLink(replacement.order_no)}
              <${Badge} of=${replacement.status} />
            </span>`,
          ],
          ...one.refunds.map(({ id, amount, status }) => [
            t('Refund'),
            html`<span class="line">
              ${may('payments:read') ? html`<a href=${pageOfDocument(id)}>${money(amount)}</a>` : money(amount)}
              ${statusBadge(refundStatuses(), status)}
            </span>`,
          ]),
          one.expected_by && [t('Expected by'), html`<${Time} at=${one.expected_by} exact />`],
          one.deadline && [deadlineLabel(one), html`<${Time} at=${one.deadline} exact />`],
        ]}
      />
      <${CaseSteps} ...${{ one, order, replacement, onDecide }} />
      <${Timeline} of=${one.history.map(described)} />
    </article>
  `;
}

/** @param {Case} one */
function deadlineLabel({ status, revocation }) {
  if (status === 'REQUESTED') return t('Respond by');
  return revocation && status === 'AWAITING_RETURN' ? t('To be sent by') : t('Closes on');
}

/** @param {import('../../../browser/types').Order} order */
function deliveryOf({ history }) {
  const labels = {
    DELIVERED: t('Delivered'),
    COMPLETED: t('Completed'),
    SHIPPED: t('Shipped'),
    PARTIALLY_SHIPPED: t('Partly shipped'),
  };
  for (const [status, label] of Object.entries(labels)) {
    const step = history.find(one => one.status === status);
    if (step)
      return html`
        ${label} · <${Time} at=${step.time} exact />
      `;
  }
  return t('Not shipped');
}

/** @param {{ of: Case['lines'][number], isUndecided: boolean }} props */
function Line({ of: line, isUndecided }) {
  const { exchange, inspection } = line;
  const [stock] = Object.values(useSkus(exchange && isUndecided && may('stock:read') ? [exchange.sku_id] : []));
  const note = [
    line.sku_code,
    t('{n} unit|{n} units', { n: line.quantity }),
    inspection?.good && t('{n} as new', { n: inspection.good }),
    inspection?.damaged && t('{n} damaged', { n: inspection.damaged }),
    inspection?.lost && t('{n} missing', { n: inspection.lost }),
  ];
  return html`
    <${ItemLine} of=${line} note=${note.filter(Boolean).join(' · ')}>
      ${money(line.value)}
    <//>
    ${exchange && html`
      <p class="line small">
        <${Icon} name="corner-down-right" size="s" />
        ${t('Exchange for {name}', { name: `${exchange.name} (${exchange.sku_code})` })}
        ${stock && stock.counts_stock !== false && isUndecided && html`
          <span class=${stock.available < line.quantity ? 'bad nowrap' : 'good nowrap'}>
            ${t('{n} available', { n: stock.available })}
          </span>
        `}
      </p>
    `}
  `;
}

/** @param {Case['history'][number]} step @param {number} position */
function described({ status, at, by, note }, position) {
  const [label, tone, glyph] = caseStatuses()[status] ?? [];
  /** @type {Record<string, string[]>} */
  const events = {
    REQUESTED: [!position ? t('Case opened') : note ? t('Appealed') : label, 'inbox'],
    APPROVED: [t('Approved'), 'check', 'good'],
    REPLACEMENT_RESERVED: [t('Replacement reserved'), 'package'],
    IN_TRANSIT: [t('Sent back'), 'truck'],
    RECEIVED: [t('Return received'), 'package-open'],
    INSPECTED: [label, 'clipboard-check'],
    REFUND_FAILED: [label, 'circle-alert', tone],
  };
  const [what, icon, colour] =
    events[status] ?? (glyph === 'full' ? [label, 'check', tone] : [label, glyph === 'stop' ? 'circle-x' : 'clock']);
  const who = { buyer: t('Buyer'), system: t('Automatic') }[by] ?? html`<${Principal} id=${by} />`;
  return { what, icon, tone: colour, at, by: who, quote: position ? note : undefined };
}
