// Lets an app give the fee of a shipping method, or the tax rates. A shop without such an app sees nothing.

import { useList } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { html } from '../../../browser/lib/ui.js';
import { Select, Text } from '../../../browser/components/fields.js';
import { Optional, Percent } from '../../components/inputs.js';

/** @typedef {import('../../components/form.js').Binder} Binder */

/** @param {{ field: Binder, at: string, capability: string, label: string, refusal: string, children?: any }} props */
function RateApp({ field, at, capability, label, refusal, children }) {
  /** @type {{ id: string, name: string, capabilities: string[] }[]} */
  const all = useList('/apps').data?.data ?? [];
  const options = all.filter(app => app.capabilities.includes(capability)).map(app => [app.id, app.name]);
  const { value, onInput } = field(at, '');
  if (!options.length && !value) return null;

  const choose = (/** @type {string | null} */ app_id) => onInput(app_id && { on_failure: 'FALLBACK', ...value, app_id });
  return html`
    <${Optional} ...${field(`${at}/app_id`, label)} onInput=${choose} none=${t('Your own tables')} options=${options} />
    ${value && html`
      ${children}
      <${Select}
        ...${field(`${at}/on_failure`, t('If the app fails'))}
        options=${[
          ['FALLBACK', t('Use your own tables')],
          ['REFUSE', refusal],
        ]}
      />
    `}
  `;
}

/** @param {{ field: Binder }} props */
export const ShippingApp = ({ field }) => html`
  <${RateApp} field=${field} at="app" capability="SHIPPING_RATES" label=${t('Source of the fee')} refusal=${t('Hide this method')}>
    <div class="grid-2">
      <${Text} ...${field('app/service', t('Service code'))} help=${t('As the app names it, such as USPS:Priority.')} />
      <${Percent} ...${field('app/markup_bps', t('Markup'))} help=${t('For packing, and for tax if your prices include it.')} />
    </div>
  <//>
`;

/** @param {{ field: Binder }} props */
export const TaxApp = ({ field }) => html`
  <${RateApp}
    field=${field}
    at="policy/app"
    capability="TAX"
    label=${t('Source of the rates')}
    refusal=${t('Accept no taxed orders')}
  />
`;
