// The frame of the lists of payments.

import { t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html } from '../../../browser/lib/ui.js';
import { Export, pageFilters } from '../../components/export.js';
import { Page, Tabs } from '../../components/page.js';

const tabs = () => [
  ['/payments', t('Money received')],
  ['/payments/attempts', t('Online attempts')],
];

/** @param {{ path: string, table: string, filters: string[], children: any }} props `path` is that of the API, `table` that of the export. */
export const PaymentsPage = ({ path, table, filters, children }) => html`
  <${Page}
    title=${t('Payments')}
    call=${{ path }}
    actions=${
      html`
        <${Export} table=${table} query=${pageFilters(filters)} />
        ${may('settings:read') && html`
          <a class="btn" href=${href('/settings/payments')}>
            ${t('Payment providers')}
          </a>
        `}
      `
    }>
    <${Tabs} of=${tabs()} label=${t('Payments')} />
    ${children}
  <//>
`;
