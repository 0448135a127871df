// Tells staff what becomes of the personalised units that they cancel or refund.

import { t } from '../../../browser/lib/i18n.js';
import { html } from '../../../browser/lib/ui.js';
import { Banner } from '../../components/state.js';

/** @param {{ order: import('../../../browser/types').Order, units?: Record<number, number> }} props `units`: by line id. Default: all. */
export function PersonalisedHint({ order, units }) {
  const chosen = order.lines.filter((_, at) => !units || units[at + 1]);
  const isPersonalised = chosen.some(line => line.field_entries?.some(entry => entry.personalises));
  const isBinding = !['CREATED', 'PAYING'].includes(order.status);
  if (!isPersonalised || !isBinding) return null;

  return html`
    <${Banner}
      tone="warn"
      text=${t('Personalised items do not go back on sale')}
      detail=${t('In stock, they count as damaged. If they are still plain, choose “Sell again” in the stock of their SKU.')}
    />
  `;
}
