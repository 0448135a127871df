// What one unit of a SKU costs the merchant.

import { send, useResource } from '../../lib/api.js';
import { money } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Tool } from '../../../browser/components/basic.js';
import { FormDialog } from '../../components/dialog-form.js';
import { Amount, Check } from '../../../browser/components/fields.js';
import { Card, Pairs, UnloadedCard } from '../../components/page.js';

/** @param {{ sku: import('../../../browser/types').Sku }} props */
export function Cost({ sku }) {
  const path = `/stock/costs/${sku.id}`;
  const { data, error } = useResource(path);
  const [editing, setEditing] = useState(false);
  if (!data) return html`<${UnloadedCard} error=${error} rows=${1} />`;

  const initial = { unit_cost: data.unit_cost ?? { currency: sku.price.currency }, isRemoved: false, version: data.version };
  /** @param {typeof initial} values */
  const write = ({ unit_cost, isRemoved, version }) =>
    send('PUT', path, { unit_cost: isRemoved ? null : unit_cost }, { version });
  return html`
    <${Card}
      title=${t('Purchase cost')}
      end=${may('stock:write') && html`<${Tool} kind="quiet" icon="pencil" label=${t('Change cost')} onClick=${() => setEditing(true)} />`}>
      <${Pairs} end of=${[[t('Cost per item'), data.unit_cost ? money(data.unit_cost) : '–']]} />
    <//>
    ${editing && html`
      <${FormDialog}
        title=${t('Purchase cost')}
        note=${t('The stock report values your stock at this cost. Buyers never see it.')}
        ...${{ initial, write }}
        onClose=${() => setEditing(false)}>
        ${(/** @type {import('../../components/form.js').Binder} */ field, /** @type {typeof initial} */ values) => html`
          ${!values.isRemoved && html`<${Amount} ...${field('unit_cost', t('Cost per item'))} placeholder="" />`}
          ${data.unit_cost && html`<${Check} ...${field('isRemoved', t('Remove the cost'))} />`}
        `}
      <//>
    `}
  `;
}
