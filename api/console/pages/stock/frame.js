// The frame of all lists of stock.

import { t } from '../../../browser/lib/i18n.js';
import { html } from '../../../browser/lib/ui.js';
import { Page, Tabs } from '../../components/page.js';

const tabs = () => [
  ['/stock', t('Stock levels')],
  ['/stock/transfers', t('Transfers')],
  ['/stock/count', t('Stock count')],
  ['/stock/reservations', t('Reservations')],
  ['/stock/demand', t('Most wanted')],
];

/** @param {Omit<Parameters<typeof Page>[0], 'title'>} props */
export const StockPage = ({ children, ...more }) => html`
  <${Page} title=${t('Stock')} ...${more}>
    <${Tabs} of=${tabs()} label=${t('Stock')} />
    ${children}
  <//>
`;
