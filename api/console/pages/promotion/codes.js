// The codes of a promotion. A code that buyers enter is a public coupon batch, which is saved with it.

import { getPages, isTemporary, send, useList } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { href, route } from '../../../browser/lib/router.js';
import { html, useRef, useState } from '../../../browser/lib/ui.js';
import { Copy } from '../../../browser/components/basic.js';
import { Text } from '../../../browser/components/fields.js';
import { Code, Group } from '../../components/inputs.js';

/** @typedef {import('../../components/rule.js').RuleForm} RuleForm */
/** @typedef {{ body: object, created?: import('../../../browser/types').Promotion, isAbandoned?: boolean }} Attempt a save with a code */

/** Returns a code for a promotion that buyers never enter. @param {string} name @param {number} random */
function reference(name, random) {
  const words = name.toUpperCase().match(/[A-Z0-9]+/g) ?? ['OFFER'];
  return `${words.join('-').slice(0, 24)}-${random.toString(36).toUpperCase()}`;
}

/**
 * Returns the function that saves a new promotion, and returns the path of the page to show next. A repeated save sends the
 * same code, so it cannot create a second one.
 */
export function useCreation() {
  const [[random]] = useState(() => crypto.getRandomValues(new Uint32Array(1)));
  const unfinished = useRef(/** @type {Attempt | null} */ (null));
  return async (/** @type {any} */ promotion) => {
    const { how } = route.value.query;
    if (how === 'code')
      return `/promotions/${await createWithCode({ ...promotion, name: promotion.name || undefined }, unfinished)}`;
    const { id } = await send('POST', '/promotions', { ...promotion, code: reference(promotion.name, random) });
    return how === 'coupons' ? `/coupons/batches/new?promotion_id=${id}&individual=1` : `/promotions/${id}`;
  };
}

/**
 * Creates a promotion and its batch, and returns its id. If the previous attempt was interrupted, it is continued, or
 * undone if the form has changed since.
 * @param {object} body @param {{ current: Attempt | null }} unfinished
 */
async function createWithCode(body, unfinished) {
  const last = unfinished.current;
  if (last && (last.isAbandoned || JSON.stringify(last.body) !== JSON.stringify(body))) await undo(last);
  const attempt = last && !last.isAbandoned ? last : { body };
  unfinished.current = attempt;
  try {
    const { id, code } = await promotionOf(attempt);
    // The promotion has the limits, because an order that ends unpaid always returns those.
    await send('POST', '/coupons/batches', {
      code,
      promotion_id: id,
      public: true,
      per_customer_max: null,
      return_on_refund: true,
    });
    unfinished.current = null;
    return id;
  } catch (fault) {
    if (isTemporary(fault)) throw fault;
    // Otherwise the promotion would keep its code from the next attempt, which also repeats an interrupted undo.
    const forget = () => (unfinished.current = null);
    await (attempt.created ? undo(attempt).then(forget, () => {}) : forget());
    throw fault;
  }
}

/** Returns the promotion of an attempt. If its response was lost, the request is repeated with its key. @param {Attempt} attempt */
const promotionOf = async attempt => (attempt.created ??= await send('POST', '/promotions', attempt.body));

/** Deletes what an attempt has created. Fails only if it is worth repeating. @param {Attempt} attempt */
async function undo(attempt) {
  attempt.isAbandoned = true;
  try {
    const { id, version } = await promotionOf(attempt);
    await removeUnusedCodes(id);
    await send('DELETE', `/promotions/${id}`, undefined, { version });
  } catch (fault) {
    if (isTemporary(fault)) throw fault;
  }
}

/** Deletes the codes of a promotion if none was ever used, so that the promotion can be deleted. @param {string} id */
export async function removeUnusedCodes(id) {
  /** @type {import('../../../browser/types').CouponBatch[]} */
  const all = (await getPages('/coupons/batches')).body.data;
  const own = all.filter(batch => batch.promotion_id === id);
  if (own.some(batch => batch.usage?.claimed)) return;
  for (const batch of own) await send('DELETE', `/coupons/batches/${batch.id}`, undefined, { version: batch.version });
}

/** @param {RuleForm} form */
export function NameAndCodes({ rule, field, locked }) {
  return html`
    <div class="grid-2" data-wide>
      ${!rule.id && route.value.query.how === 'code' && html`
        <${Code} autofocus help=${t('Buyers enter it in the cart.')} ...${field('code', t('Discount code'))} />
      `}
      <${Text} help=${t('Shown to buyers in the cart.')} ...${field('name', t('Name'))} />
      ${rule.id && html`<${Code} help=${t('Identifies the promotion in orders and exports.')} ...${field('code', t('Internal code'))} />`}
    </div>
    ${rule.id && rule.needs_coupon && html`<${Codes} id=${rule.id} locked=${locked} />`}
  `;
}

/** @param {{ id: string, locked: boolean }} props */
function Codes({ id, locked }) {
  /** @type {import('../../../browser/types').CouponBatch[] | undefined} */
  const all = useList('/coupons/batches').data?.data;
  const own = all?.filter(batch => batch.promotion_id === id);
  return html`
    <${Group} label=${t('Discount codes')}>
      <div class="line" data-wrap>
        ${own?.map(batch => html`
          <span class="line" key=${batch.id}>
            <a href=${href(`/coupons/batches/${batch.id}`)}>
              <code>${batch.public ? batch.code : `${batch.code}-…`}</code>
            </a>
            ${batch.public && html`<${Copy} text=${batch.code} />`}
          </span>
        `)}
        ${own?.length === 0 && html`<span class="bad">${t('None yet, so no buyer can use this promotion.')}</span>`}
        ${!locked && html`
          <a class="small" href=${href('/coupons/batches/new', { promotion_id: id })}>
            ${t('Add a code')}
          </a>
        `}
      </div>
    <//>
  `;
}
