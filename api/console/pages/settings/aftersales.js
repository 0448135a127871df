// The rules of after-sales cases: who approves them, their deadlines, and which are flagged.

import { caseKinds } from '../../lib/fulfilment.js';
import { t } from '../../lib/i18n.js';
import { href } from '../../lib/router.js';
import { html } from '../../lib/ui.js';
import { Check, Period, Text } from '../../components/fields.js';
import { Choices, Count, Minor, Percent } from '../../components/inputs.js';
import { Card } from '../../components/page.js';
import { SettingsEditor } from './frame.js';

export default function AfterSalesSettings() {
  return html`<${SettingsEditor} path="/config/aftersales" form=${Form} />`;
}

/** @param {import('./frame.js').Editor} editor */
function Form({ values, field, set }) {
  const { UNSHIPPED, ...types } = caseKinds();
  return html`
    <div class="stack">
      <${Card} title=${t('Returns')}>
        <div class="stack">
          <${Text}
            lines=${3}
            ...${field('return_address', t('Return address'))}
            placeholder=${t('The address on your invoices, or your contact address')}
            help=${t('Buyers see it when their return or exchange is approved. Include a name and a phone number.')}
          />
          <${Check}
            label=${t('Promise a return period from the day of delivery')}
            value=${!!values.return_window}
            onInput=${(/** @type {boolean} */ on) => set({ return_window: on ? '14d' : null })}
          />
          ${values.return_window && html`
            <div class="grid-2" data-wide>
              <${Period}
                ...${field('return_window', t('Return period'))}
                help=${t('It applies even if the order is closed automatically before then.')}
              />
            </div>
          `}
          <${Check}
            ...${field('private_photos', t('Buyers’ photos are private'))}
            help=${t('They open only with the link in their case.')}
          />
        </div>
      <//>
      <${Card} title=${t('Approval')}>
        <div class="stack">
          <div class="grid-2" data-wide>
            <${Minor}
              ...${field('support_limit_minor', t('Support may approve up to'))}
              help=${t('Earlier refunds of the order count too. Larger sums need somebody who may give refunds.')}
            />
            <${Minor}
              ...${field('support_daily_limit_minor', t('Daily limit for support'))}
              help=${t('For each person, over all orders.')}
            />
          </div>
          <${Choices}
            ...${field('auto_approve_types', t('Approve automatically'))}
            options=${Object.entries(types).map(([type, { title }]) => [type, title])}
          />
          ${values.auto_approve_types.length > 0 && html`
            <div class="grid-2" data-wide>
              <${Minor} ...${field('auto_approve_max_minor', t('Approve automatically up to'))} />
            </div>
          `}
          <${Check}
            label=${t('A person decides every refund for shipped items that the buyer keeps')}
            value=${values.auto_approve_shipped === false}
            onInput=${(/** @type {boolean} */ on) => set({ auto_approve_shipped: !on })}
          />
        </div>
      <//>
      <${Card}
        title=${t('Flag for review')}
        foot=${t('Flagged cases are never approved automatically. Reused photos and incomplete returns are always flagged.')}>
        <div class="grid-2" data-wide>
          <${Count} ...${field('flag_cases_per_month', t('Cases of one buyer in a month'))} />
          <${Percent} ...${field('flag_rate_bps', t('Share of a buyer’s orders with cases'))} />
        </div>
      <//>
    </div>
    <${Card} title=${t('Deadlines')}>
      <div class="stack">
        <${Period} ...${field('decide_within', t('Respond to requests within'))} />
        <${Period}
          ...${field('return_within', t('Buyers send items back within'))}
          help=${t('A parcel that then takes longer than this becomes a task.')}
        />
        <${Period}
          ...${field('close_after', t('Close finished cases after'))}
          help=${t('Until then, a rejection can be appealed.')}
        />
        <p class="small dim">
          ${t('Buyers can make requests until their order is closed.')}${' '}
          <a href=${href('/settings/checkout')}>${t('Change this period')}</a>
        </p>
      </div>
    <//>
  `;
}
