// Stock and price of one SKU. Its movements add up to the units on hand, and the page shows the sum.

import { useResource } from '../lib/api.js';
import { clock, money, number } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { href } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html, useState } from '../../browser/lib/ui.js';
import { Button } from '../components/actions.js';
import { Annotation } from '../components/annotation.js';
import { Badge } from '../../browser/components/basic.js';
import { Chart, Legend } from '../components/chart.js';
import { useEditor } from '../components/edit.js';
import { Amount, Check, Text } from '../../browser/components/fields.js';
import { locationName, useLocations } from '../components/locations.js';
import { Card, Page, UnloadedCard } from '../components/page.js';
import { useSkus } from '../components/skus.js';
import { Banner, Loading } from '../components/state.js';
import { UnpaidAtOldPrice } from '../components/unpaid-orders.js';
import { Change } from './sku/change.js';
import { Cost } from './sku/cost.js';
import { Movements } from './sku/movements.js';
import { Policy } from './sku/policy.js';
import { Proof } from './sku/proof.js';
import { Safety } from './sku/safety.js';
import { Shortfall } from './sku/shortfall.js';
import { levelTone, stockAt, UnitsTable } from './stock/levels.js';
import { NewTransfer } from './stock/new-transfer.js';

/** @typedef {import('../../browser/types').Movement} Movement */

/** Movements that the chart covers. */
const RECENT = 200;

/** @param {{ id: string }} props */
export default function SkuPage({ id }) {
  const { data: sku, error } = useResource(`/skus/${id}`);
  const { data: stock } = useResource(`/skus/${id}/stock`);
  const { data: recent } = useResource('/stock/movements', { sku_id: id, sort: '-time', limit: RECENT });
  const { data: demand } = useResource(may('stock:read') && '/stock/demand', { sku_id: id });
  const waiting = demand?.data[0]?.waiting;
  const { data: products } = useResource(may('catalog:read') && '/products', { sku_id: id, limit: 1 });
  const product = products?.data[0];
  const variant = useSkus([id])[id];
  const [dialog, open] = useState('');
  const back = /** @type {[string, string]} */ (['/stock', t('Stock')]);
  if (error || !sku)
    return html`
      <${Page} title=${t('Stock')} back=${back}>
        <${UnloadedCard} error=${error} rows=${9} />
      <//>
    `;

  return html`
    <${Page}
      back=${back}
      title=${sku.name}
      badge=${
        (!sku.sellable || !sku.listed) && html`<${Badge} glyph="stop">${sku.sellable ? t('not for visitors') : t('not for sale')}<//>`
      }
      note=${
        html`
          ${sku.sku_code}
          ${product && html`
            ${' '}
            · <a href=${href(`/products/${product.id}`)}>${t('Show the product')}</a>
          `}
        `
      }
      call=${{ path: `/skus/${id}/stock` }}
      object=${id}
      actions=${
        may('stock:write') && html`
          <${Button} icon="triangle-alert" onClick=${() => open('damaged')}>
            ${t('Damaged units')}
          <//>
          <${Button} icon="arrow-left-right" onClick=${() => open('transfer')}>
            ${t('New transfer')}
          <//>
          <${Button} icon="plus" kind="main" onClick=${() => open('change')}>
            ${t('Change stock')}
          <//>
        `
      }>
      <${Shortfall} sku=${id} />
      ${waiting && html`
        <${Banner}
          text=${t(
            '{n} person is waiting for an e-mail when this is back.|{n} people are waiting for an e-mail when this is back.',
            { n: waiting },
          )}
        />
      `}
      ${stock && html`<${Levels} of=${stock} isCounted=${variant?.counts_stock !== false} />`}
      <div class="beside">
        <div class="stack">
          ${stock && html`<${Locations} sku=${id} stock=${stock} />`}
          <${History} rows=${recent?.data} />
          <${Movements} sku=${id} />
        </div>
        <aside class="stack">
          <${Proof} sku=${sku} />
          <${Safety} sku=${sku} />
          <${Terms} sku=${sku} />
          <${Cost} sku=${sku} />
          ${may('catalog:read') && html`<${Policy} sku=${sku} />`}
          <${Annotation} of=${sku} />
        </aside>
      </div>
      ${dialog === 'transfer' ? html`
        <${NewTransfer} skus=${[id]} onClose=${() => open('')} />
      ` : (
        dialog && stock && html`<${Change} sku=${sku} stock=${stock} damaged=${dialog === 'damaged'} onClose=${() => open('')} />`
      )}
    <//>
  `;
}

/** @param {{ of: import('../../browser/types').Stock, isCounted: boolean }} props */
const Levels = ({ of: { on_hand, reserved, available }, isCounted }) => html`
  <section class="card sku-head">
    <dl class="levels">
      <div>
        <dt>${t('On hand')}</dt>
        <dd>${number(on_hand)}</dd>
      </div>
      <div data-sign="−">
        <dt>${t('Reserved')}</dt>
        <dd>${number(reserved)}</dd>
      </div>
      ${available < on_hand - reserved && html`
        <div data-sign="−">
          <dt>${t('Safety stock')}</dt>
          <dd>${number(on_hand - reserved - available)}</dd>
        </div>
      `}
      <div data-sign="=">
        <dt>${t('Available')}</dt>
        <dd class=${isCounted ? levelTone(available) : 'dim'}>${isCounted ? number(available) : t('Not counted')}</dd>
      </div>
    </dl>
  </section>
`;

/** Hidden if it would only repeat the totals. @param {{ sku: string, stock: import('../../browser/types').Stock }} props */
function Locations({ sku, stock }) {
  const names = useLocations();
  const { locations = [], in_transit } = stock;
  const { incoming, damaged } = stockAt(stock);
  if (locations.length < 2 && !incoming && !damaged) return null;
  return html`
    <${Card}
      flush
      title=${t('Locations')}
      note=${!!in_transit && t('{n} in transit', { n: in_transit })}
      end=${
        html`<a class="small" href=${href('/stock/transfers', { sku_id: sku })}>
          ${t('Transfers')}
        </a>`
      }>
      <${UnitsTable}
        heads=${[t('Location'), t('Incoming'), t('Damaged'), t('On hand'), t('Reserved'), t('Safety stock'), t('Available')]}
        rows=${locations.map(at => [
          html`<b class="strong">${locationName(names, at.location_id)}</b>`,
          ...[at.incoming, at.damaged, at.on_hand, at.reserved, at.safety, at.available],
        ])}
      />
    <//>
  `;
}

/** @param {{ rows?: Movement[] }} props */
function History({ rows }) {
  if (rows?.length === 0) return null;
  const past = rows?.toReversed() ?? [];
  const days = past.length ? (clock() - Date.parse(past[0].time)) / 86_400_000 : 0;
  // The stock after the last movement lasts until now.
  const until = past.length ? [...past, { ...past[past.length - 1], time: clock() }] : [];
  return html`
    <${Card}
      title=${t('Stock over time')}
      note=${rows && t('last {n} movement|last {n} movements', { n: past.length })}
      end=${
        html`<${Legend}
          of=${[
            [t('On hand'), 'series-1'],
            [t('Not reserved'), 'series-3'],
          ]}
        />`
      }>
      ${rows ? html`
        <${Chart}
          height=${190}
          label=${t('Stock after recent movements')}
          at=${until.map(row => new Date(row.time).getTime() / 1000)}
          clock=${days > 2 ? { day: 'numeric', month: 'short' } : undefined}
          series=${[
            { name: t('On hand'), values: until.map(row => row.post.on_hand), step: true },
            { name: t('Not reserved'), values: until.map(row => row.post.available), step: true, token: 'series-3' },
          ]}
        />
      ` : html`
        <${Loading} rows=${6} />
      `}
    <//>
  `;
}

/** Name, price and whether the SKU is for sale. @param {{ sku: import('../../browser/types').Sku }} props */
function Terms({ sku }) {
  const editor = useEditor(sku, {
    path: `/skus/${sku.id}`,
    fields: [
      { name: 'name', label: t('Name') },
      { name: 'price', label: t('Price'), show: money },
      { name: 'sellable', label: t('For sale'), show: on => (on ? t('yes') : t('no')) },
      { name: 'listed', label: t('Visitors can order it'), show: on => (on ? t('yes') : t('no')) },
    ],
  });
  const { values, set, fault } = editor;
  const locked = !may('catalog:write');
  return html`
    <${Card} title=${t('Sale')}>
      <fieldset class="stack bare" disabled=${locked}>
        <${Text}
          label=${t('Name')}
          value=${values.name}
          fault=${fault('/name')}
          onInput=${(/** @type {string} */ name) => set({ name })}
        />
        <${Amount}
          label=${t('Price')}
          value=${values.price}
          fault=${fault('/price/amount') ?? fault('/price')}
          onInput=${(/** @type {any} */ price) => set({ price })}
        />
        ${values.price.amount !== sku.price.amount && html`<${UnpaidAtOldPrice} sku=${sku.id} name=${sku.name} />`}
        <${Check}
          look="switch"
          label=${t('For sale')}
          value=${values.sellable}
          onInput=${(/** @type {boolean} */ sellable) => set({ sellable })}
        />
        ${sku.listed === false && html`
          <${Check}
            look="switch"
            label=${t('Visitors can order it')}
            help=${t('It belongs to no product, so it has no weight, tax class or category.')}
            value=${values.listed}
            onInput=${(/** @type {boolean} */ listed) => set({ listed })}
          />
        `}
      </fieldset>
      ${editor.view}
    <//>
  `;
}
