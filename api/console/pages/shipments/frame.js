// The frame of the lists of shipments.

import { t } from '../../../browser/lib/i18n.js';
import { html } from '../../../browser/lib/ui.js';
import { Page, Tabs } from '../../components/page.js';

const tabs = () => [
  ['/shipments', t('To ship')],
  ['/shipments/late', t('Late')],
  ['/shipments/parcels', t('Parcels')],
];

/** @param {{ path: string, children: any }} props `path` is that of the API. */
export const ShipmentsPage = ({ path, children }) => html`
  <${Page} title=${t('Shipments')} call=${{ path }}>
    <${Tabs} of=${tabs()} label=${t('Shipments')} />
    ${children}
  <//>
`;
