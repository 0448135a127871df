// The fields that differ between the types of promotions.

import { digits } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { html } from '../../../browser/lib/ui.js';
import { Check, Select } from '../../../browser/components/fields.js';
import { Count, Minor, Moment, Percent, Rows } from '../../components/inputs.js';
import { Prices, Quantities, useSkus } from '../../components/skus.js';
import { Scope } from './scope.js';

/** @typedef {import('../../components/rule.js').RuleForm} RuleForm */

/** @type {Record<string, (form: RuleForm) => any>} */
const offers = {
  PERCENT: ({ field }) => html`
    <div class="inputs">
      <${Percent} ...${field('off_bps', t('Discount'))} help=${t('The share that is taken off the price.')} />
    </div>
  `,
  FIXED: ({ field, set, values: { currency } }) => html`
    <div class="inputs">
      <${Minor} currency=${currency} ...${field('off_minor', t('Discount'))} />
    </div>
    <${Check}
      ...${field('each', t('For each unit, not once per order'))}
      onInput=${(/** @type {boolean} */ each) => set({ each, stage: each ? 'ITEM' : 'ORDER' })}
    />
  `,
  THRESHOLD_OFF: Tiers,
  BUY_X_GET_Y: ({ rule, field, set, values }) => html`
    <div class="inputs">
      <${Count} ...${field('buy_quantity', t('Units to buy'))} />
      <${Count} ...${field('get_quantity', t('Units to get'))} help=${t('The cheapest ones in the cart.')} />
      <${Percent} ...${field('get_off_bps', t('Discount on them'))} help=${t('100% makes them free.')} />
      <${Count} ...${field('times_max', t('Times per order'))} placeholder=${t('No limit')} />
    </div>
    <${Check}
      label=${t('Buyers get other products than they buy')}
      value=${!!values.get_scope}
      onInput=${(/** @type {boolean} */ on) =>
        set({ get_scope: on ? { sku_ids: [], category_ids: [], except_sku_ids: [], except_category_ids: [] } : null })
      }
    />
    ${values.get_scope && html`<${Scope} ...${field('get_scope', t('Products to get'))} saved=${rule.get_scope ?? rule.scope} />`}
    <${Select}
      ...${field('allocation', t('The discount is taken off'))}
      value=${values.allocation ?? 'SPREAD'}
      options=${[
        ['GET_LINES', t('The units that buyers get')],
        ['SPREAD', t('All units, in proportion')],
      ]}
      help=${
        values.allocation === 'GET_LINES'
          ? t('They don’t count towards minimums. A buyer who returns the purchase and keeps them pays for them.')
          : t('Free units count towards minimums, and are refunded with their share of the price.')
      }
    />
  `,
  GIFT: Gifts,
  FREE_SHIPPING: ({ field, values }) => html`
    <${Select}
      ...${field('covers', t('If the cart has other products too'))}
      value=${values.covers ?? 'PARCEL'}
      options=${[
        ['ITS_LINES', t('Charge the fee of the other products')],
        ['PARCEL', t('Ship the whole order free')],
      ]}
    />
  `,
  MEMBER_PRICE: ({ field, values }) => html`<${Prices} field=${field} currency=${values.currency} />`,
  PRESALE: ({ field, values: { currency, missed } }) => html`
    <div class="grid-2" data-wide>
      <${Minor} currency=${currency} ...${field('deposit_minor', t('Deposit per unit'))} />
      <${Minor}
        currency=${currency}
        ...${field('worth_minor', t('It counts as'))}
        help=${t('The difference is the buyer’s discount.')}
      />
      <${Moment} ...${field('balance_starts_at', t('Balance due from'))} />
      <${Moment} end ...${field('balance_ends_at', t('Balance due until'))} />
      <${Select}
        ...${field('missed', t('If the balance is not paid'))}
        options=${[
          ['FORFEIT', t('Keep the deposit')],
          ['FORFEIT_ALWAYS', t('Always keep the deposit')],
          ['REFUND', t('Refund the deposit')],
        ]}
        help=${missed === 'FORFEIT_ALWAYS' && t('You also keep it if the buyer pays the balance and then cancels.')}
      />
    </div>
  `,
};

/** @param {RuleForm} form */
export function Offer(form) {
  const { field, set, values } = form;
  const { type, currency } = values;
  const countsUnits = values.min_quantity || type === 'BUY_X_GET_Y' || (values.tiers && 'min_quantity' in values.tiers[0]);
  const Own = offers[type];
  return html`
    <${Own} ...${form} />
    ${type !== 'PRESALE' && html`
      <div class="inputs">
        ${type !== 'THRESHOLD_OFF' && html`
          <${Minor}
            currency=${currency}
            placeholder=${t('No minimum')}
            ...${field('min_minor', t('Minimum spend'))}
            onInput=${(/** @type {number | null} */ minor) =>
              // One minimum spend would otherwise earn any number of free units.
              set({
                min_minor: minor,
                ...(type === 'BUY_X_GET_Y' && minor && !values.min_minor && { times_max: values.times_max ?? 1 }),
              })
            }
          />
          <${Count}
            placeholder=${t('No minimum')}
            ...${field('min_quantity', t('Minimum quantity'))}
            onInput=${(/** @type {number | null} */ units) =>
              set({ min_quantity: units, ...(!units !== !values.min_quantity && unitMinimum(!!units, values)) })
            }
          />
        `}
        ${!!(countsUnits || values.unit_min_minor) && html`
          <${Minor}
            currency=${currency}
            placeholder=${t('No minimum')}
            ...${field('unit_min_minor', t('Minimum unit price'))}
            help=${t('Cheaper products don’t count.')}
          />
        `}
        ${type !== 'GIFT' && html`
          <${Minor} currency=${currency} placeholder=${t('No limit')} ...${field('off_max_minor', t('Maximum discount'))} />
        `}
      </div>
    `}
  `;
}

/**
 * Returns the preset for a promotion that begins or ceases to count units: those below one unit of the currency don't count.
 * Any other minimum was entered by a person, and stays.
 * @param {boolean} countsUnits @param {{ currency: string, unit_min_minor?: number | null }} values
 */
function unitMinimum(countsUnits, { currency, unit_min_minor }) {
  const preset = 10 ** digits(currency);
  return unit_min_minor && unit_min_minor !== preset ? {} : { unit_min_minor: countsUnits ? preset : null };
}

/** @param {RuleForm} form */
function Gifts({ field, values }) {
  /** @type {{ sku_id: string }[]} */
  const gifts = values.gifts;
  const skus = useSkus(gifts.map(gift => gift.sku_id));
  return html`
    <${Quantities} ...${field('gifts', t('Gifts'))} />
    <${Check} ...${field('gift_is_kept', t('Buyers keep the gift if they return their purchase'))} />
    ${!values.gift_is_kept && gifts.length > 0 && html`
      <div class="grid-2" data-wide>
        ${gifts.map(({ sku_id }, at) => html`
          <${Minor}
            key=${sku_id}
            currency=${values.currency}
            placeholder=${t('Its price')}
            ...${field(`gifts/${at}/value_minor`, t('Value of {name}', { name: skus[sku_id]?.name ?? '' }))}
            help=${
              skus[sku_id]?.price.amount === 0
                ? t('It has no price. Enter what a refund withholds for each unit that the buyer keeps.')
                : t('A refund withholds it for each unit that the buyer keeps.')
            }
          />
        `)}
      </div>
    `}
    <${Check} ...${field('minimum_after_coupons', t('Compare the minimum spend with the amount after coupons'))} />
  `;
}

/** All tiers have the same two fields: a measure and a discount. @param {RuleForm} form */
function Tiers({ field, set, values }) {
  const { tiers, repeat, currency } = values;
  const has = (/** @type {string} */ name, /** @type {string} */ other) => name in tiers[0] && !tiers[0][other];
  const measure = has('min_quantity', 'min_minor') ? 'min_quantity' : 'min_minor';
  const saving = has('off_bps', 'off_minor') ? 'off_bps' : 'off_minor';
  const switchKeeping = (/** @type {string} */ kept) => (/** @type {string} */ name) =>
    set({ repeat: false, tiers: tiers.map((/** @type {any} */ tier) => ({ [kept]: tier[kept], [name]: null })) });
  return html`
    <div class="inputs">
      <${Select}
        label=${t('Tiers by')}
        value=${measure}
        onInput=${(/** @type {string} */ name) => {
          switchKeeping(saving)(name);
          set(unitMinimum(name === 'min_quantity', values));
        }}
        options=${[
          ['min_minor', t('Amount')],
          ['min_quantity', t('Quantity')],
        ]}
      />
      <${Select}
        label=${t('Kind of discount')}
        value=${saving}
        onInput=${switchKeeping(measure)}
        options=${[
          ['off_minor', t('Amount off')],
          ['off_bps', t('Percentage off')],
        ]}
      />
    </div>
    <${Rows}
      unseen
      ...${field('tiers', t('Tiers'))}
      min=${1}
      add=${!repeat && t('Add a tier')}
      blank=${{ [measure]: null, [saving]: null }}>
      ${(/** @type {number} */ at) => {
        const off = { unseen: at > 0, ...field(`tiers/${at}/${saving}`, t('Discount')) };
        off.fault ??= field(`tiers/${at}`, '').fault;
        return html`
          ${measure === 'min_minor' ? html`
            <${Minor} unseen=${at > 0} currency=${currency} ...${field(`tiers/${at}/min_minor`, t('Minimum spend'))} />
          ` : html`
            <${Count} unseen=${at > 0} ...${field(`tiers/${at}/min_quantity`, t('Minimum quantity'))} />
          `}
          ${saving === 'off_minor' ? html`<${Minor} currency=${currency} ...${off} />` : html`<${Percent} ...${off} />`}
        `;
      }}
    <//>
    ${tiers.length === 1 && saving === 'off_minor' && html`
      <${Check} ...${field('repeat', t('Repeat for every multiple'))} help=${t('50 off 300 then also means 100 off 600.')} />
    `}
  `;
}
