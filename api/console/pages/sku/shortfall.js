// Warns of imported units that do not exist, and that an undo could not take back yet.

import { useResource } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { may } from '../../lib/session.js';
import { html } from '../../../browser/lib/ui.js';
import { Banner } from '../../components/state.js';

/** @param {{ sku: string }} props */
export function Shortfall({ sku }) {
  /** @type {import('../../../browser/types').MissingStock[]} */
  const all = useResource(may('settings:read') && '/reports/tasks').data?.stock_shortfalls ?? [];
  const n = all.filter(one => one.sku_id === sku).reduce((sum, one) => sum + one.quantity, 0);
  if (!n) return null;

  return html`
    <${Banner}
      tone="warn"
      text=${t(
        '{n} unit from an undone import was ordered, but does not exist.|{n} units from an undone import were ordered, but do not exist.',
        { n },
      )}
      detail=${t('As many units are withheld from sale. Cancel orders, or receive goods.')}
    />
  `;
}
