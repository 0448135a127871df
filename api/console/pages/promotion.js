// One promotion, next to a simulator. A new one begins with the questions of `Start`.

import { useResource } from '../lib/api.js';
import { home, money, number } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { route } from '../../browser/lib/router.js';
import { html } from '../../browser/lib/ui.js';
import { Check, Parsed, Select } from '../../browser/components/fields.js';
import { Code, Count, Minor } from '../components/inputs.js';
import { Card, Figure } from '../components/page.js';
import { gauge, LevelsField, RulePage, ScheduleFields } from '../components/rule.js';
import { ConditionEditor } from './conditions/editor.js';
import { NameAndCodes, removeUnusedCodes, useCreation } from './promotion/codes.js';
import { Conflicts } from './promotion/conflicts.js';
import { Offer } from './promotion/offer.js';
import { hasExceptions, Scope } from './promotion/scope.js';
import { Simulator } from './promotion/simulator.js';
import { isStarted, Start } from './promotion/start.js';
import { types } from './promotion/types.js';

/** @typedef {import('../components/rule.js').RuleForm} RuleForm */

/** @param {{ id: string }} props */
export default function Promotion({ id }) {
  const { type, how } = route.value.query;
  const create = useCreation();
  const own = types()[type]?.blank;
  if (id === 'new' && !isStarted()) return html`<${Start} />`;
  const blank = {
    type,
    name: '',
    currency: home.value,
    customer_levels: [],
    priority: 0,
    exclusive: false,
    needs_coupon: how !== 'automatic',
    uses_per_customer_max: how === 'code' ? 1 : null,
    released_on_cancel: true,
    ...(type !== 'MEMBER_PRICE' && { except_components: true }),
    ...own,
  };
  return html`
    <${RulePage}
      key=${`${how} ${type}`}
      path="/promotions"
      id=${id}
      list=${t('Promotions')}
      untitled=${t('New promotion')}
      blank=${blank}
      create=${create}
      beforeRemoving=${() => removeUnusedCodes(id)}
      form=${Form}
    />
  `;
}

/** @param {RuleForm} form */
function Form(form) {
  const { rule, values, field, set, locked } = form;
  return html`
    ${rule.id && html`
      <${Conflicts} code=${rule.code} />
      <${Usage} of=${rule} />
    `}
    <div class="with-simulator">
      <fieldset class="stack bare" disabled=${locked}>
        <${Card}
          title=${t('Discount rule')}
          note=${`${types()[rule.type].name} · ${values.needs_coupon ? t('With a code') : t('Automatically')}`}>
          <div class="stack">
            <${NameAndCodes} ...${form} />
            <${Offer} ...${form} />
          </div>
        <//>
        <${Card} title=${t('Applies to')}>
          <div class="stack">
            ${rule.type !== 'MEMBER_PRICE' && html`<${Scope} ...${field('scope', t('Products'))} saved=${rule.scope} />`}
            ${[values.scope, values.get_scope].some(hasExceptions) && html`
              <${Check} ...${field('except_components', t('Also except the bundles that contain these products'))} />
            `}
            <${LevelsField} field=${field} />
            <${ConditionEditor}
              place="PROMOTION"
              currency=${rule.currency}
              ...${field('condition', t('Only if'))}
              help=${t('With a condition, the discount appears in the cart, and not in the prices of the catalogue.')}
            />
            ${rule.id && rule.type !== 'PRESALE' && html`
              <${Check}
                look="switch"
                ...${field('needs_coupon', t('Only with a coupon'))}
                help=${t('Otherwise it applies automatically. Create the coupons after saving.')}
                onInput=${(/** @type {boolean} */ on) => set({ needs_coupon: on, goes_first: false })}
              />
            `}
          </div>
        <//>
        <${Card} title=${t('Schedule and budget')}>
          <div class="stack">
            <${ScheduleFields} field=${field} />
            <div class="inputs">
              <${Minor}
                currency=${rule.currency}
                placeholder=${t('No limit')}
                ...${field('budget_minor', t('Budget'))}
                help=${t('The sum of all discounts.')}
              />
              <${Count} placeholder=${t('No limit')} ...${field('uses_max', t('Orders in total'))} />
              <${Count} placeholder=${t('No limit')} ...${field('uses_per_customer_max', t('Orders per customer'))} />
            </div>
            <${Check}
              ...${field('released_on_cancel', t('Orders that are cancelled before shipping don’t count'))}
              help=${t('They return their part of the budget and of the orders in total. Unpaid orders always do.')}
            />
          </div>
        <//>
        <${Stacking} ...${form} />
      </fieldset>
      <${Simulator} promotion=${values} />
    </div>
  `;
}

/** @param {RuleForm} form */
const Stacking = ({ values, field, set }) => html`
  <${Card} title=${t('With other offers')}>
    <div class="stack">
      <${Check}
        look="switch"
        ...${field('exclusive', t('Can’t be combined'))}
        help=${t('It skips products that already have an offer, and its products get no further one.')}
      />
      ${values.needs_coupon && !['GIFT', 'FREE_SHIPPING'].includes(values.type) && html`
        <${Check}
          look="switch"
          ...${field('goes_first', t('Apply before automatic promotions'))}
          help=${t('The coupon can then replace a sale, or take the cart below a minimum.')}
          onInput=${(/** @type {boolean} */ on) => set({ goes_first: on, exclusive: on || values.exclusive })}
        />
      `}
      <div class="inputs">
        <${Parsed}
          type="number"
          show=${String}
          read=${Number}
          ...${field('priority', t('Priority'))}
          help=${t('Higher numbers are applied first.')}
        />
        <${Code} ...${field('stack_group', t('Group'))} help=${t('A product gets only one offer of a group.')} />
        ${['PERCENT', 'FIXED', 'THRESHOLD_OFF'].includes(values.type) && html`
          <${Select}
            ...${field('stage', t('Counts as'))}
            help=${t('Product discounts come before order discounts.')}
            options=${[
              ['ITEM', t('Product discount')],
              ['ORDER', t('Order discount')],
            ]}
          />
        `}
      </div>
    </div>
  <//>
`;

/** @param {{ of: { id: string, currency: string, uses_max: number | null, budget_minor: number | null } }} props */
function Usage({ of: { id, currency, uses_max, budget_minor } }) {
  const { data } = useResource(`/promotions/${id}/usage`);
  /** @type {import('../../browser/types').PromotionReport | undefined} */
  const report = useResource(data?.uses > 0 && `/reports/promotions/${id}`).data;
  const elsewhere = report?.spent_in_other_currencies.map(one => `+ ${money(one)}`).join(' ');
  return html`
    <div class="figures">
      <${Figure}
        name=${t('Orders')}
        value=${data ? number(data.uses) : '…'}
        note=${uses_max === null ? t('including unpaid orders') : t('of {all}', { all: uses_max })}
        spark=${data && gauge(data.uses, uses_max)}
      />
      <${Figure}
        name=${t('Discounts given')}
        value=${data ? money(data.spent) : '…'}
        note=${elsewhere && (report?.complete ? elsewhere : `${elsewhere} + …`)}
        spark=${data && gauge(data.spent.amount, budget_minor)}
      />
      <${Figure}
        name=${t('Budget left')}
        value=${data?.left ? money(data.left) : '–'}
        note=${budget_minor === null ? t('No limit') : t('of {all}', { all: money({ amount: budget_minor, currency }) })}
      />
    </div>
  `;
}
