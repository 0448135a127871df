// The batches of coupons. A coupon has no amounts of its own: it activates the promotion of its batch.

import { useResource } from '../lib/api.js';
import { t } from '../../browser/lib/i18n.js';
import { href } from '../../browser/lib/router.js';
import { html, useState } from '../../browser/lib/ui.js';
import { Icon, OrderNo } from '../../browser/components/basic.js';
import { CouponBadge, Revoke } from '../components/coupons.js';
import { Code } from '../components/inputs.js';
import { ActionDialog } from '../components/overlay.js';
import { Page, Pairs } from '../components/page.js';
import { NewRule, ruleColumns, scheduleText, Used } from '../components/rule.js';
import { Empty } from '../components/state.js';
import { DataTable } from '../components/table.js';
import { offerText } from './promotion/types.js';

export default function Coupons() {
  const [finding, setFinding] = useState(false);
  return html`
    <${Page}
      title=${t('Coupons')}
      call=${{ path: '/coupons/batches' }}
      actions=${
        html`
          <button type="button" class="btn" onClick=${() => setFinding(true)}>
            <${Icon} name="search" size="s" />
            ${t('Look up a code')}
          </button>
          <${NewRule} to="/coupons/batches/new">${t('New coupon batch')}<//>
        `
      }>
      <${DataTable}
        id="batches"
        label=${t('Coupon batches')}
        path="/coupons/batches"
        count=${false}
        limit=${25}
        link=${(/** @type {{ id: string }} */ one) => href(`/coupons/batches/${one.id}`)}
        columns=${columns()}
        empty=${
          html`<${Empty} icon="ticket" title=${t('No coupons yet')}>
            ${t('Publish one code for everyone, issue coupons to customers, or print individual codes.')}
          <//>`
        }
      />
      ${finding && html`<${LookUp} onClose=${() => setFinding(false)} />`}
    <//>
  `;
}

/** @param {{ id: string }} props */
function OfferOf({ id }) {
  const { data } = useResource(`/promotions/${id}`);
  return data && offerText(data) + (data.status === 'PAUSED' ? ` · ${t('Paused')}` : '');
}

const columns = () =>
  ruleColumns([
    { id: 'offer', label: t('Offer'), cut: true, width: '32%', phone: 'sub', cell: one => html`<${OfferOf} id=${one.promotion_id} />` },
    { id: 'kind', label: t('Type'), tight: true, cell: one => (one.public ? t('Public code') : t('Individual codes')) },
    {
      id: 'issued',
      label: t('Issued'),
      end: true,
      tight: true,
      phone: 'end',
      cell: one => html`<${Used} used=${one.usage.claimed} max=${one.total_max} />`,
    },
  ]);

/** @param {{ onClose: () => void }} props */
function LookUp({ onClose }) {
  const [code, setCode] = useState(/** @type {string | null} */ (null));
  const [wanted, setWanted] = useState('');
  const { data: coupon, error } = useResource(wanted && `/coupons/${wanted}`);
  return html`
    <${ActionDialog}
      title=${t('Look up a code')}
      verb=${t('Search')}
      cancel=${t('Close')}
      problem=${error}
      onClose=${onClose}
      onRun=${() => setWanted(code?.replace(/[^\w-]/g, '') ?? '')}>
      <${Code}
        autofocus
        label=${t('Code')}
        value=${code}
        onInput=${setCode}
        fault=${error?.status === 404 && t('No results for “{text}”', { text: wanted })}
      />
      ${coupon && html`
        <${Pairs}
          of=${[
            [
              t('Status'),
              html`<span class="line">
                <${CouponBadge} of=${coupon} />
                <${Revoke} of=${coupon} />
              </span>`,
            ],
            [t('Coupon batch'), coupon.batch],
            [t('Valid'), scheduleText(coupon)],
            coupon.order_no && [
              t('Order'),
              html`<a href=${href(`/orders/${coupon.order_no}`)}>
                <${OrderNo} of=${coupon.order_no} />
              </a>`,
            ],
          ]}
        />
      `}
    <//>
  `;
}
