// The two questions before a new promotion: how buyers get it, and what it offers.

import { t } from '../../../browser/lib/i18n.js';
import { href, route } from '../../../browser/lib/router.js';
import { html } from '../../../browser/lib/ui.js';
import { Icon } from '../../../browser/components/basic.js';
import { Page } from '../../components/page.js';
import { types } from './types.js';

/** @typedef {{ name: string, example: string, icon: string }} Choice */

/** @returns {Record<string, Choice>} */
const ways = () => ({
  code: { name: t('With a code'), example: t('Only for buyers who enter it in the cart, such as SPRING10.'), icon: 'ticket' },
  automatic: { name: t('Automatically'), example: t('For everyone whose cart qualifies, without a code.'), icon: 'percent' },
  coupons: {
    name: t('With individual coupons'),
    example: t('Codes that work once, to print or to issue to customers.'),
    icon: 'users',
  },
});

export function Start() {
  const { query } = route.value;
  const [asked, note, choices] = ways()[query.how]
    ? ['type', t('What do you want to offer?'), types()]
    : ['how', t('With a code, or automatically?'), ways()];
  const offered = Object.entries(choices).filter(([choice]) => choice !== 'PRESALE' || query.how === 'automatic');
  const back = asked === 'how' ? ['/promotions', t('Promotions')] : ['/promotions/new', ways()[query.how].name];
  return html`
    <${Page} back=${back} title=${t('New promotion')} note=${note}>
      <div class="kinds">
        ${offered.map(([choice, { name, example, icon }]) => html`
          <a class="card" key=${choice} href=${href('/promotions/new', { ...query, [asked]: choice })}>
            <${Icon} name=${icon} size="l" />
            <b class="strong">${name}</b>
            <span class="small dim">${example}</span>
          </a>
        `)}
      </div>
    <//>
  `;
}

/** Whether both questions are answered. */
export const isStarted = () => !!ways()[route.value.query.how] && !!types()[route.value.query.type];
