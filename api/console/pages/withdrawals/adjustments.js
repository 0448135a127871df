// Corrections of agents' balances, some of which need approval. They are made on the page of their agent.

import { t } from '../../../browser/lib/i18n.js';
import { html } from '../../../browser/lib/ui.js';
import { Page } from '../../components/page.js';
import { Empty } from '../../components/state.js';
import { agentLink } from '../agents/money-words.js';
import { CreditTable } from '../wallet-credits.js';
import { WithdrawalTabs } from './frame.js';

const PATH = '/balance-adjustments';

export default function Adjustments() {
  return html`
    <${Page} title=${t('Withdrawals')} call=${{ path: PATH }}>
      <${WithdrawalTabs} />
      <${CreditTable}
        path=${PATH}
        label=${t('Corrections of balances')}
        needs="withdrawals:approve"
        holder=${{ label: t('Agent'), cell: agentLink }}
        empty=${
          html`<${Empty} icon="wallet" title=${t('No corrections yet')}>
            ${t('Correct a balance on the page of its agent. Large credits wait here for a second person.')}
          <//>`
        }
      />
    <//>
  `;
}
