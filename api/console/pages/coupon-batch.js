// One batch of coupons: its terms, and the coupons that have been issued or printed.

import { get, send, useList, useResource } from '../lib/api.js';
import { download } from '../../browser/lib/browser.js';
import { showsChina } from '../lib/foreign.js';
import { number } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { isInUse } from '../lib/places.js';
import { href, route } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html, useState } from '../../browser/lib/ui.js';
import { Copy, Icon, OrderNo } from '../../browser/components/basic.js';
import { CouponBadge, couponStates, isMasked, Issue, Revoke } from '../components/coupons.js';
import { FormDialog } from '../components/dialog-form.js';
import { useWrite } from '../components/edit.js';
import { Check, Period } from '../../browser/components/fields.js';
import { AddButton, Code, Count, Moment, Optional } from '../components/inputs.js';
import { Card, Figure } from '../components/page.js';
import { gauge, RulePage, ScheduleFields, scheduleText } from '../components/rule.js';
import { Empty, Reason } from '../components/state.js';
import { DataTable } from '../components/table.js';
import { offerText } from './promotion/types.js';

/** @typedef {import('../components/rule.js').RuleForm} RuleForm */
/** @typedef {import('../../browser/types').CouponBatch} Batch */

/** @param {{ id: string }} props */
export default function CouponBatch({ id }) {
  const { promotion_id, individual } = route.value.query;
  const blank = { promotion_id, public: !individual, per_customer_max: 1, return_on_refund: false };
  return html`
    <${RulePage} path="/coupons/batches" id=${id} list=${t('Coupons')} untitled=${t('New coupon batch')} blank=${blank} form=${Form} />
  `;
}

/** @param {RuleForm} form */
function Form(form) {
  const { rule, values, field, set, locked } = form;
  return html`
    ${rule.id && html`<${Usage} of=${rule} />`}
    <div class="beside">
      <div class="stack">
        <fieldset class="bare" disabled=${locked}>
          <${Terms} ...${form} />
        </fieldset>
        ${rule.id && html`<${Issued} batch=${rule} locked=${locked} />`}
      </div>
      <fieldset class="stack bare" disabled=${locked}>
        <${Card} title=${t('Can be used')}>
          <div class="stack">
            <${ScheduleFields} field=${field} />
            <${Check}
              label=${t('Expires some time after it is issued')}
              value=${!!values.valid_for}
              onInput=${(/** @type {boolean} */ on) => set({ valid_for: on ? '7d' : null })}
            />
            ${values.valid_for && html`<${Period} ...${field('valid_for', t('Valid for'))} />`}
            ${rule.id && html`
              <${Moment}
                end
                ...${field('extended_until', t('Extend issued coupons until'))}
                help=${t('Also those that have expired. The batch and its promotion must run at least as long.')}
              />
            `}
          </div>
        <//>
        <${Card} title=${t('Can be claimed')}>
          <div class="grid-2" data-wide>
            <${Moment} ...${field('claim_starts_at', t('Starts'))} />
            <${Moment} end ...${field('claim_ends_at', t('Ends'))} />
          </div>
        <//>
      </fieldset>
    </div>
  `;
}

/** @param {RuleForm} form */
function Terms({ rule, values, field }) {
  /** @type {import('../../browser/types').Promotion[]} */
  const all = useList(!rule.id && '/promotions', { status_in: 'ACTIVE' }).data?.data ?? [];
  const { data } = useResource(values.promotion_id && `/promotions/${encodeURIComponent(values.promotion_id)}`);
  const chosen = values.promotion_id && data;
  const options = new Map([...all, chosen].filter(one => one?.needs_coupon).map(one => [one.id, one.name]));
  return html`
    <${Card} title=${t('Offer')}>
      <div class="stack">
        <div class="grid-2">
          <${Optional}
            ...${field('promotion_id', t('Promotion'))}
            disabled=${!!rule.id}
            none=${t('Choose…')}
            options=${[...options]}
            help=${
              chosen ? html`
                <a href=${href(`/promotions/${chosen.id}`)}>${offerText(chosen)}</a>
              ` : html`
                <a href=${href('/promotions/new', { how: 'coupons' })}>${t('Create a promotion for coupons')}</a>
              `
            }
          />
          <${Code}
            ...${field('code', t('Code'))}
            disabled=${!!rule.id}
            help=${values.public ? t('Buyers enter it in the cart.') : t('Each individual code begins with it.')}
          />
        </div>
        <${Check}
          look="switch"
          ...${field('public', t('Public code'))}
          disabled=${rule.print > 0}
          help=${t('Anyone who knows the code can use it. Turn this off to print individual codes.')}
        />
        ${values.public && (showsChina() || isInUse('MINI_PROGRAMS') || rule.listed || values.listed) && html`
          <${Check} ...${field('listed', t('Offer it to everybody in the mini program'))} />
        `}
        <div class="grid-2">
          <${Count} ...${field('total_max', t('Coupons in total'))} placeholder=${t('No limit')} />
          <${Count} ...${field('per_customer_max', t('Coupons per customer'))} placeholder=${t('No limit')} />
        </div>
        <${Check} ...${field('return_on_refund', t('Give the coupon back after a full refund'))} />
      </div>
    <//>
  `;
}

/** @param {{ of: Batch }} props */
function Usage({ of: { id, total_max = null } }) {
  const { data } = useResource(`/coupons/batches/${id}/usage`);
  return html`
    <div class="figures">
      <${Figure}
        name=${t('Issued')}
        value=${data ? number(data.claimed) : '…'}

        spark=${data && gauge(data.claimed, total_max)}
      />
      <${Figure}
        name=${t('Remaining')}
        value=${data && data.left !== null ? number(data.left) : '–'}
        note=${total_max === null ? t('No limit') : t('of {all}', { all: total_max })}
      />
    </div>
  `;
}

/** Downloads the codes that belong to nobody yet, and then reports those that the file hides. @param {string} batch */
async function saveCodes(batch) {
  const { body } = await get('/exports/coupons', { batch });
  download(body, `${batch}.csv`);
  const n = (await body.text()).split('\r\n').filter((/** @type {string} */ row) => isMasked(row.split(',')[0])).length;
  if (n)
    throw new Error(
      t(
        'The file hides {n} code that somebody else has printed. An owner can download it.|The file hides {n} codes that somebody else has printed. An owner can download them.',
        { n },
      ),
    );
}

/** @param {{ batch: Batch, locked: boolean }} props */
function Issued({ batch, locked }) {
  const [asking, ask] = useState('');
  const { busy, problem, run } = useWrite(() => {});
  return html`
    <${Reason} of=${problem} />
    <${DataTable}
      id="coupons"
      label=${t('Coupons')}
      path="/coupons"
      fixed=${{ batch: batch.code }}
      count=${false}
      limit=${25}
      columns=${columns()}
      filters=${[
        {
          id: 'status',
          label: t('Status'),
          options: Object.entries(couponStates()).map(([status, [label]]) => [status, label]),
        },
      ]}
      tools=${
        html`
          ${!locked && !batch.public && html`
            <button
              type="button"
              class="btn"
              data-size="s"
              disabled=${busy}
              onClick=${() => run(() => saveCodes(batch.code), t('Saved'))}>
              <${Icon} name="download" size="s" />
              ${t('Unused codes')}
            </button>
          `}
          ${!locked && !batch.public && html`<${AddButton} onClick=${() => ask('print')}>${t('Print codes')}<//>`}
          ${!locked && may('customers:read') && html`<${AddButton} onClick=${() => ask('issue')}>${t('Issue a coupon')}<//>`}
        `
      }
      empty=${html`<${Empty} icon="ticket" title=${t('No coupons yet')} />`}
    />
    ${asking === 'issue' && html`<${Issue} code=${batch.code} onClose=${() => ask('')} />`}
    ${asking === 'print' && html`
      <${FormDialog}
        title=${t('Print codes')}
        note=${t('Creates codes that you can download for flyers or parcels. Each works once.')}
        verb=${t('Create codes')}
        initial=${{ count: 100 }}
        onClose=${() => ask('')}
        write=${(/** @type {object} */ values) => send('POST', `/coupons/batches/${batch.id}/print`, values)}>
        ${(/** @type {RuleForm['field']} */ field) => html`<${Count} autofocus ...${field('count', t('Quantity'))} />`}
      <//>
    `}
  `;
}

/** @param {{ id: string | null }} props */
function Owner({ id }) {
  const { data } = useResource(id && may('customers:read') && `/customers/${id}`);
  return data ? html`<a href=${href(`/customers/${id}`)}>${data.name}</a>` : html`<span class="faint">–</span>`;
}

/** @returns {import('../components/table.js').Column[]} */
const columns = () => [
  {
    id: 'code',
    label: t('Code'),
    tight: true,
    phone: 'title',
    cell: one => html`
      <span class="line">
        <code>${one.code}</code>
        ${!isMasked(one.code) && html`<${Copy} text=${one.code} />`}
      </span>
    `,
  },
  { id: 'owner', label: t('Customer'), cut: true, width: '30%', phone: 'sub', cell: one => html`<${Owner} id=${one.customer_id} />` },
  {
    id: 'order',
    label: t('Order'),
    tight: true,
    cell: ({ order_no: no }) =>
      no && html`
        <a href=${href(`/orders/${no}`)}>
          <${OrderNo} short of=${no} />
        </a>
      `,
  },
  { id: 'valid', label: t('Valid'), tight: true, cell: scheduleText },
  { id: 'status', label: t('Status'), tight: true, phone: 'state', cell: one => html`<${CouponBadge} of=${one} />` },
  { id: 'revoke', label: t('Actions'), end: true, tight: true, phone: 'end', cell: one => html`<${Revoke} of=${one} />` },
];
