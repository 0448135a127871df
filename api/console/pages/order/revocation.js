// The dialog in which staff accept or record a consumer's withdrawal, with its order and units.

import { send, useResource } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { useWrite } from '../../components/edit.js';
import { Stepper, Text } from '../../../browser/components/fields.js';
import { ItemLine } from '../../components/item-line.js';
import { ActionDialog } from '../../components/overlay.js';

/**
 * Without `one`, it records a withdrawal that came by letter.
 * @param {{ one?: import('../../../browser/types').OrderRevocation, orderNo?: string, onClose: () => void }} props
 */
export function RevocationDialog({ one, orderNo = '', onClose }) {
  const { busy, problem, run } = useWrite(onClose);
  const [number, setNumber] = useState(one?.short_no ?? one?.order_no ?? orderNo);
  const [sought, setSought] = useState(number);
  const [units, setUnits] = useState(/** @type {Record<number, number>} */ ({}));
  const { data, error, old } = useResource(!!sought && `/orders/${encodeURIComponent(sought)}/returnable`);
  /** @type {import('../../../browser/types').Returnable | undefined} */
  const found = sought && !old && !error ? data : undefined;

  const isPartial = !!one?.lines.length || !!one?.statement?.items;
  const lines = (found?.lines ?? []).map(line => {
    const max = line.shipped + line.unshipped;
    const stated = isPartial ? (one?.lines.find(own => own.line_id === line.line_id)?.quantity ?? 0) : max;
    const isExcepted = found?.withdrawal?.staff_line_ids.includes(line.line_id);
    const note = isExcepted ? t('Sold without the right of withdrawal') : line.sku_code;
    return { ...line, max, note, quantity: Math.min(max, units[line.line_id] ?? (isExcepted ? 0 : stated)) };
  });
  const chosen = lines.filter(line => line.quantity > 0).map(({ line_id, quantity }) => ({ line_id, quantity }));
  // Only a withdrawal from the whole order also means its additions and replacements.
  const scope = !isPartial && lines.every(line => line.quantity === line.max) ? {} : { lines: chosen };
  const write = () =>
    one
      ? send('POST', `/revocations/${one.id}/accept`, { order_no: found?.order_no, ...scope })
      : send('POST', `/orders/${found?.order_no}/revoke`, scope);
  /** @param {string} typed */
  const retype = typed => {
    setNumber(typed);
    setSought('');
    setUnits({});
  };

  return html`
    <${ActionDialog}
      title=${t('Withdrawal from an order')}
      note=${t('Unshipped items are cancelled and refunded now. The buyer is asked to send the others back.')}
      verb=${found ? t('Accept') : t('Find the order')}
      ready=${found ? chosen.length > 0 : !!number.trim()}
      problem=${problem ?? error}
      ...${{ busy, onClose }}
      onRun=${() => (found ? run(write, t('Saved')) : setSought(number.trim().replace(/^#/, '')))}>
      <${Text} label=${t('Order number')} value=${number} onInput=${retype} />
      ${lines.map(line => html`
        <${ItemLine} key=${line.line_id} of=${line} note=${line.note}>
          <${Stepper}
            eager
            label=${line.name}
            value=${line.quantity}
            max=${line.max}
            onInput=${(/** @type {number} */ n) => setUnits({ ...units, [line.line_id]: n })}
          />
        <//>
      `)}
    <//>
  `;
}
