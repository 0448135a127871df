// The rates of commissions, with an example that follows the entered numbers.

import { send } from '../../lib/api.js';
import { clock, digits, headcount, home, money, rateText } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { AddTier, useTiers } from '../../components/agents.js';
import { Tool } from '../../../browser/components/basic.js';
import { useSetting } from '../../components/choices.js';
import { Check, Select, Text } from '../../../browser/components/fields.js';
import { useDraft } from '../../components/form.js';
import { AddButton, Count, Minor, Optional, Percent } from '../../components/inputs.js';
import { ActionDialog } from '../../components/overlay.js';
import { Card, Pairs } from '../../components/page.js';
import { Banner } from '../../components/state.js';
import { changeText } from '../audit/values.js';
import { AgentsEditor } from './frame.js';
import { selfPurchases } from './names.js';

/** @typedef {{ level: number, name?: string | null, rate_bps: number, tier_rates?: Record<string, number> }} Level */

const PATH = '/config/commission';
const WHOLE_BPS = 10_000;
const WHOLE_PPM = 1_000_000;
/** A higher sum of rates is more likely a typing error than intended. */
const PLAUSIBLE_BPS_MAX = 5_000;

const earners = () => [t('The buyer’s agent'), t('That agent’s parent'), t('The next agent above')];

const thirdLevelWarning = () =>
  t(
    'WeChat has announced that it closes the accounts of shops that pay more than two levels, and laws against pyramid selling may apply. Ask a lawyer before you pay a third.',
  );

/** @param {any} values @param {number} version */
function write({ levels, cap_bps, without_tax, self_purchase, freeze_days }, version) {
  /** @param {Level} level */
  const filled = ({ name, tier_rates, ...level }) => ({
    ...level,
    name: name || undefined,
    tier_rates: Object.fromEntries(Object.entries(tier_rates ?? {}).filter(([, rate]) => rate !== null)),
  });
  const body = { levels: levels.map(filled), cap_bps: cap_bps ?? WHOLE_BPS, without_tax, self_purchase, freeze_days };
  return send('PUT', PATH, body, { version });
}

export default function Rates() {
  const fields = [
    {
      name: 'levels',
      label: t('Commission rates'),
      show: (/** @type {Level[]} */ levels) => changeText('commission_settings', { levels }),
    },
  ];
  return html`<${AgentsEditor} path=${PATH} needs="settings:write" ...${{ fields, write }} form=${Form} />`;
}

/** @param {import('../settings/frame.js').Editor} editor */
function Form({ values, field, set, fault }) {
  const [isAsking, setAsking] = useState(false);
  /** @type {Level[]} */
  const levels = values.levels;
  const rated = levels.flatMap(level => Object.keys(level.tier_rates ?? {}));
  const tiers = [...new Set([...useTiers().map(one => one.tier), ...rated])].sort();
  const add = () => {
    set({ levels: [...levels, { level: levels.length + 1, rate_bps: 0 }] });
    setAsking(false);
  };
  // Only a rate makes the shop remember the tier.
  const addTier = (/** @type {string} */ tier) => field(`levels/0/tier_rates/${tier}`, '').onInput(rateOf(levels[0], tier));
  const cap = known(values.cap_bps ?? WHOLE_BPS);
  const warning = excess(levels, cap);
  const remove = html`
    <${Tool} kind="quiet" icon="trash-2" label=${t('Remove this level')} onClick=${() => set({ levels: levels.slice(0, -1) })} />
  `;
  return html`
    <div class="stack">
      ${levels.map(({ level, rate_bps }, at) => html`
        <${Card}
          key=${at}
          title=${t('Level {n}', { n: level })}
          note=${earners()[at]}
          end=${at > 0 && at === levels.length - 1 && remove}>
          <div class="stack">
            ${at === 2 && html`<${Banner} tone="warn" text=${thirdLevelWarning()} />`}
            <div class="grid-2">
              <${Percent} ...${field(`levels/${at}/rate_bps`, t('Commission rate'))} />
              <${Text} ...${field(`levels/${at}/name`, t('Name'))} />
              ${tiers.map(tier => html`
                <${Percent}
                  key=${tier}
                  ...${field(`levels/${at}/tier_rates/${tier}`, t('Rate for {tier}', { tier }))}
                  placeholder=${known(rate_bps) / 100}
                />
              `)}
            </div>
            ${fault(`/levels/${at}/tier_rates`) && html`<${Banner} tone="bad" text=${fault(`/levels/${at}/tier_rates`)} />`}
            ${warning.at === at && warning.text && html`<${Banner} tone="warn" text=${warning.text} />`}
          </div>
        <//>
      `)}
      ${levels.length < earners().length && html`
        <div>
          <${AddButton} onClick=${levels.length === 2 ? () => setAsking(true) : add}>${t('Add a commission level')}<//>
        </div>
      `}
      <${Tiers} ...${{ tiers, levels }} onAdd=${addTier} />
      <${Card} title=${t('For all levels')} foot=${t('Placed orders keep their rates.')}>
        <div class="stack">
          <div class="grid-2" data-wide>
            <${Percent}
              ...${field('cap_bps', t('All levels together at most'))}
              placeholder="100"
              help=${t('The levels nearest to the buyer come first.')}
            />
            <${Count}
              ...${field('freeze_days', t('Days until the release'))}
              placeholder="7"
              help=${t('From the completion of the order. The agents’ settings can extend this to the return period.')}
            />
          </div>
          <${Check} ...${field('without_tax', t('Leave out the tax that prices include'))} />
          <${Select}
            ...${field('self_purchase', t('Agents’ own orders'))}
            options=${Object.entries(selfPurchases())}
            help=${
              values.self_purchase === 'CREDIT'
                ? t('They pay what other buyers pay. The difference to their tier’s price becomes a commission.')
                : t('They buy at the prices of the price lists that name their tier.')
            }
          />
        </div>
      <//>
    </div>
    <${Example} ...${{ levels, cap }} withoutTax=${values.without_tax} tiers=${tiers.filter(tier => rated.includes(tier))} />
    ${isAsking && html`
      <${ActionDialog}
        title=${t('Pay a third level?')}
        verb=${t('Add a commission level')}
        onRun=${add}
        onClose=${() => setAsking(false)}>
        <p>${thirdLevelWarning()}</p>
      <//>
    `}
  `;
}

/** An empty or mistyped number counts as 0. @param {unknown} value */
const known = value => (typeof value === 'number' ? value : 0);

/** @param {Level} level @param {string} tier */
const rateOf = ({ rate_bps, tier_rates }, tier) => known(tier_rates?.[tier] ?? rate_bps);

/** The agents of one order can be in different tiers, so each level counts with its highest rate. @param {Level[]} levels @param {number} cap */
function excess(levels, cap) {
  const highest = levels.map(({ rate_bps, tier_rates }) =>
    Math.max(...[rate_bps, ...Object.values(tier_rates ?? {})].map(known)),
  );
  const sum = highest.reduce((all, rate) => all + rate, 0);
  const rates = { sum: rateText(sum), cap: rateText(cap), paid: rateText(Math.min(sum, cap)) };
  const warnings = [
    Math.min(sum, cap) > PLAUSIBLE_BPS_MAX && t('Agents can get {paid} of what an order’s items cost. Check the rates.', rates),
    sum > cap && t('The highest rates add up to {sum}, so the limit of {cap} cuts them, the farthest level first.', rates),
  ];
  return { at: highest.indexOf(Math.max(...highest)), text: warnings.filter(Boolean).join(' ') };
}

/** @param {{ tiers: string[], levels: Level[], onAdd: (tier: string) => void }} props */
function Tiers({ tiers, levels, onAdd }) {
  const saved = useTiers();
  /** @param {string} tier */
  const row = tier => {
    const { agents, price_lists = [] } = saved.find(one => one.tier === tier) ?? {};
    const lists = price_lists.map(({ id, name }, at) => [
      at > 0 && ', ',
      may('catalog:read') ? html`<a href=${href(`/price-lists/${id}`)}>${name}</a>` : name,
    ]);
    return html`
      <div key=${tier} class="card-part stack" data-gap="s">
        <h3>${tier}</h3>
        <${Pairs}
          of=${[
            [t('Agents'), html`<a href=${href('/agents', { tier })}>${headcount(agents)}</a>`],
            [t('Commission rates'), levels.map(level => rateText(rateOf(level, tier))).join(' · ')],
            [t('Price lists'), lists.length ? lists : t('None')],
          ]}
        />
      </div>
    `;
  };
  return html`
    <${Card}
      flush
      title=${t('Agent tiers')}
      end=${html`<${AddTier} onAdd=${onAdd} />`}
      foot=${t('A tier gives its agents their own rates and price lists.')}>
      ${tiers.map(row)}
    <//>
  `;
}

/** Returns the present rate of the standard class in the shop's country, in parts per million. @param {string} [country] */
function useStandardTax(country) {
  /** @type {import('../../../browser/types').TaxSettings | undefined} */
  const tax = useSetting('/config/tax');
  const rates = tax?.classes
    .find(one => one.code === 'standard')
    ?.rates.filter(
      ({ region, starts_at, ends_at }) =>
        !region && !(Date.parse(starts_at ?? '') > clock()) && !(Date.parse(ends_at ?? '') <= clock()),
    );
  return (rates?.find(rate => rate.country === country) ?? rates?.find(rate => !rate.country))?.rate_ppm ?? 0;
}

/** The server cannot calculate with rates that are not saved. @param {{ levels: Level[], cap: number, withoutTax: boolean, tiers: string[] }} props */
function Example({ levels, cap, withoutTax, tiers }) {
  const trade = useSetting('/config/trade');
  const includesTax = trade?.prices_include_tax !== false;
  const { values, field } = useDraft({ paid: 100 * 10 ** digits(home.value), tax_ppm: useStandardTax(trade?.country) });
  const paid = known(values.paid);
  const tax = includesTax ? paid - Math.round((paid * WHOLE_PPM) / (WHOLE_PPM + known(values.tax_ppm))) : 0;
  const inMoney = (/** @type {number} */ amount) => money({ amount, currency: home.value });
  let left = Math.min(cap, WHOLE_BPS);
  const shares = levels.map(level => {
    const wanted = rateOf(level, values.tier);
    const rate = Math.min(wanted, left);
    left -= rate;
    return { rate, isCapped: rate < wanted, amount: Math.floor(((withoutTax ? paid - tax : paid) * rate) / WHOLE_BPS) };
  });
  const total = shares.reduce((sum, share) => sum + share.amount, 0);
  return html`
    <${Card} title=${t('Example')} foot=${t('Shipping earns nothing, and refunds take their share back.')}>
      <div class="stack">
        <${Minor}
          ...${field('paid', t('Paid for the items, after discounts'))}
          help=${!includesTax && t('Without the tax that is added at checkout.')}
        />
        ${includesTax && html`<${Percent} places=${4} ...${field('tax_ppm', t('Tax rate in that price'))} />`}
        ${tiers.length > 0 && html`
          <${Optional} ...${field('tier', t('Agent tier'))} none=${t('None')} options=${tiers.map(tier => [tier, tier])} />
        `}
        <${Pairs}
          end
          of=${[
            includesTax && [t('Tax'), inMoney(tax)],
            ...shares.map(({ rate, amount }, at) => [`${t('Level {n}', { n: at + 1 })} · ${rateText(rate)}`, inMoney(amount)]),
            [t('You keep'), html`<b class="strong">${inMoney(paid - tax - total)}</b>`],
          ]}
        />
        ${includesTax && !withoutTax && html`
          <p class="small dim">
            ${t('Agents also earn on the tax. To change that, tick “{option}”.', {
              option: t('Leave out the tax that prices include'),
            })}
          </p>
        `}
        ${shares.some(share => share.isCapped) && html`<p class="small warn">${t('The limit for all levels lowers these rates.')}</p>`}
      </div>
    <//>
  `;
}
