// Accounts at the services that track parcels and issue waybills.

import { useList } from '../../lib/api.js';
import { isLocal } from '../../lib/foreign.js';
import { t } from '../../../browser/lib/i18n.js';
import { html } from '../../../browser/lib/ui.js';
import { Card, UnloadedCard } from '../../components/page.js';
import { trackingServices } from '../../components/tracking-services.js';
import { SettingsPage } from './frame.js';
import { ProviderCard } from './provider-card.js';

const PATH = '/carrier-accounts';

export default function CarrierSettings() {
  const { data, error } = useList(PATH);
  const family = {
    path: PATH,
    urlHelp: t('Tracking events arrive at this address.'),
    statusHelp: t('A disabled account tracks no parcels.'),
  };
  return html`
    <${SettingsPage} path=${PATH}>
      <div class="beside">
        <div class="stack">
          ${data ? (
            Object.entries(trackingServices()).map(
              ([provider, texts]) =>
                isLocal(provider, data.data) && html`
                  <${ProviderCard} key=${provider} service=${{ provider, ...family, ...texts }} all=${data.data} />
                `,
            )
          ) : html`
            <${UnloadedCard} error=${error} />
          `}
          <${Card} title=${t('Without an account')}>
            <p class="small dim">
              ${t('You can ship with any carrier, print labels and packing slips, and enter tracking events by hand.')}
            </p>
          <//>
        </div>
      </div>
    <//>
  `;
}
