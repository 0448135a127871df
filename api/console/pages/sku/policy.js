// How a SKU is sold, if not simply from its own stock to anybody.

import { send, useResource } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Tool } from '../../../browser/components/basic.js';
import { FormDialog } from '../../components/dialog-form.js';
import { Count } from '../../components/inputs.js';
import { Card, Pairs } from '../../components/page.js';
import { Quantities, useSkus } from '../../components/skus.js';
import { Loading, Reason } from '../../components/state.js';

/** Name, label, the meaning of an empty field, and help. */
const limits = () => [
  ['purchase_cap_per_user', t('Units per customer'), t('No limit'), t('Across all orders, from now on.')],
  ['backorder_cap', t('Backorders'), t('As set in the product'), t('Units that can be ordered when the stock has run out.')],
  ['presale_quota', t('Presale quota'), t('From stock'), t('Units that presales can sell without any stock.')],
];

/** @param {{ sku: import('../../../browser/types').Sku }} props */
export function Policy({ sku }) {
  const path = `/skus/${sku.id}/policy`;
  const { data: policy, error } = useResource(path);
  /** @type {import('../../components/skus.js').Units[]} */
  const bundle = policy?.bundle ?? [];
  const skus = useSkus(bundle.map(one => one.sku_id));
  const [editing, setEditing] = useState(false);
  const title = t('Limits and bundle');
  const meaning = t('Orders for a bundle take the stock of its contents, not its own.');
  if (!policy) return html`<${Card} title=${title}>${error ? html`<${Reason} of=${error} />` : html`<${Loading} rows=${3} />`}<//>`;
  return html`
    <${Card}
      title=${title}
      foot=${bundle.length > 0 && meaning}
      end=${may('catalog:write') && html`<${Tool} kind="quiet" icon="pencil" label=${t('Edit')} onClick=${() => setEditing(true)} />`}>
      <${Pairs}
        end
        of=${[
          ...limits().map(([name, label, none]) => [
            label,
            policy[name] === null ? none : t('{n} unit|{n} units', { n: policy[name] }),
          ]),
          bundle.length > 0 && [
            t('Bundle contents'),
            bundle.map(({ sku_id, quantity }) => html`
              <p>
                ${quantity} × <a href=${href(`/stock/${sku_id}`)}>${skus[sku_id]?.name ?? '…'}</a>
              </p>
            `),
          ],
        ]}
      />
    <//>
    ${editing && html`
      <${FormDialog}
        title=${title}
        note=${sku.name}
        initial=${policy}
        write=${(/** @type {any} */ values) => send('PUT', path, values, { version: values.version })}
        onClose=${() => setEditing(false)}>
        ${(/** @type {import('../../components/form.js').Binder} */ field) => html`
          ${limits().map(([name, label, none, help]) => html`
            <${Count} ...${field(name, label)} placeholder=${none} help=${help} />
          `)}
          <${Quantities}
            ...${field('bundle', t('Bundle contents'))}
            isOff=${(/** @type {{ sku_id: string }} */ one) => one.sku_id === sku.id}
          />
          <p class="tiny faint">${meaning}</p>
        `}
      <//>
    `}
  `;
}
