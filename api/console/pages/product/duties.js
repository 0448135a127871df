// What consumers are told about a product. A field appears if the shop has that duty, or if it has a value.

import { send, useList, useResource } from '../../lib/api.js';
import { money } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { FormDialog } from '../../components/dialog-form.js';
import { Text } from '../../../browser/components/fields.js';
import { Count, Optional } from '../../components/inputs.js';
import { Card } from '../../components/page.js';

/** @returns {Partial<import('../../../browser/types').ConsumerRules>} */
export function useDuties() {
  const readsSettings = may('settings:read');
  const { data } = useResource(readsSettings ? '/config/consumer-rules' : '/storefront/shop');
  return (readsSettings ? data : data?.consumer_rules) ?? {};
}

/** @param {boolean} [isNeeded] @returns {[string, string][]} */
export function useManufacturers(isNeeded) {
  /** @type {import('../../../browser/types').Manufacturer[]} */
  const all = useList(!!isNeeded && '/manufacturers').data?.data ?? [];
  return all.toSorted((a, b) => a.name.localeCompare(b.name)).map(one => [one.id, one.name]);
}

/** @param {{ sku: string, price: import('../../../browser/types').Money }} props */
export function DismissPrior({ sku, price }) {
  const [isOpen, setOpen] = useState(false);
  if (!may('catalog:write')) return null;

  const title = t('Was {price} a mistake?', { price: money(price) });
  return html`
    <div class="whole">
      <button type="button" class="btn" data-size="s" onClick=${() => setOpen(true)}>
        ${title}
      </button>
      ${isOpen && html`
        <${FormDialog}
          title=${title}
          note=${t(
            'Remove it only if it was no real offer, such as a typing error. This cannot be undone, and the audit log records it.',
          )}
          verb=${t('Remove')}
          write=${() => send('POST', `/skus/${sku}/dismiss-prior-price`, { price_minor: price.amount })}
          onClose=${() => setOpen(false)}
        />
      `}
    </div>
  `;
}

const exceptions = () => [
  ['CUSTOM_MADE', t('Made to the buyer’s specification')],
  ['PERISHABLE', t('Spoils quickly')],
  ['SEALED', t('Sealed, once it is opened')],
  ['DIGITAL_CONTENT', t('Digital content')],
  ['PERIODICAL', t('Newspaper or magazine')],
  ['OTHER', t('Another statutory exception')],
];

/** @param {{ editor: import('../../components/declared.js').Editor }} props */
export function BuyerInformation({ editor: { values, field } }) {
  const duties = useDuties();
  const hasSafety = duties.product_safety || 'manufacturer_id' in values || 'safety_warnings' in values;
  const manufacturers = useManufacturers(hasSafety);
  return html`
    <${Card} title=${t('Information for buyers')}>
      <div class="stack">
        <${Count} ...${field('extra_delivery_days', t('Extra delivery days'))} help=${t('Added to those of the shipping zone.')} />
        ${(duties.withdrawal || 'withdrawal_exception' in values) && html`
          <${Optional}
            ...${field('withdrawal_exception', t('Exception from withdrawal'))}
            none=${t('No exception')}
            options=${exceptions()}
          />
        `}
        ${hasSafety && html`
          <div class="stack">
            <${Optional}
              ...${field('manufacturer_id', t('Manufacturer'))}
              none=${t('Choose…')}
              options=${manufacturers}
              help=${html`<a href=${href('/manufacturers')}>${t('Manufacturers')}</a>`}
            />
            <${Text} lines=${3} ...${field('safety_warnings', t('Safety warnings'))} />
          </div>
        `}
      </div>
    <//>
  `;
}
