// The dialog that changes the stock of a SKU at one location. It sends differences, so that simultaneous
// changes by two people both count. Only a count sends a total, with the total that it replaces.

import { send } from '../../lib/api.js';
import { number } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { useWrite } from '../../components/edit.js';
import { Segments, Select, Text } from '../../../browser/components/fields.js';
import { Count } from '../../components/inputs.js';
import { LocationField, useLocationOfWrite } from '../../components/locations.js';
import { ActionDialog } from '../../components/overlay.js';
import { stockAt } from '../stock/levels.js';
import { StockRefusal } from '../stock/refusal.js';

/** `sign`: the effect on the units on hand. @typedef {{ label: string, path: string, sign: number, reasons?: string[] }} Kind */

/** @returns {Kind[]} */
const ofGoodUnits = () => [
  { label: t('Delivery'), path: 'receive', sign: 1 },
  { label: t('Stocktake'), path: 'set', sign: 0 },
  { label: t('Add units'), path: 'adjust', sign: 1, reasons: [t('Found'), t('Return without an order')] },
  { label: t('Remove units'), path: 'adjust', sign: -1, reasons: [t('Damaged'), t('Lost'), t('Given away as a sample')] },
];

/** @returns {Kind[]} */
const ofDamagedUnits = () => [
  { label: t('Set aside'), path: 'damage', sign: -1 },
  { label: t('Sell again'), path: 'restore', sign: 1 },
  { label: t('Write off'), path: 'write-off', sign: 0 },
];

/** @param {{ sku: import('../../../browser/types').Sku, stock: import('../../../browser/types').Stock, damaged?: boolean, onClose: () => void }} props */
export function Change({ sku, stock, damaged, onClose }) {
  const kinds = damaged ? ofDamagedUnits() : ofGoodUnits();
  const [chosen, choose] = useState(0);
  const [location_id, setLocation] = useState('default');
  const where = useLocationOfWrite(location_id);
  const [quantity, setQuantity] = useState(/** @type {number | string | null} */ (null));
  const [note, setNote] = useState('');
  const [tried, setTried] = useState(false);
  const { busy, problem, run } = useWrite(onClose);
  const { label, path, sign, reasons } = kinds[chosen];
  const [here, isCount] = [stockAt(stock, location_id), path === 'set'];
  const isValid = typeof quantity === 'number' && (isCount || quantity > 0);
  const after = !isValid ? here.on_hand : isCount ? quantity : here.on_hand + sign * quantity;
  const save = () => {
    setTried(true);
    if (!isValid || (reasons && !note)) return;
    const line = { sku_id: sku.id, quantity };
    const body = {
      receive: { lines: [line] },
      set: { ...line, expected_quantity: here.on_hand },
      adjust: { sku_id: sku.id, delta: sign * quantity },
    }[path];
    const write = () => send('POST', `/stock/${path}`, { ...(body ?? line), ...where, reason: note.trim() || label });
    run(write, t('Saved. {n} on hand.', { n: after }));
  };
  return html`
    <${ActionDialog}
      title=${damaged ? t('Damaged units') : t('Change stock')}
      note=${`${sku.name} · ${sku.sku_code}`}
      verb=${t('Save')}
      onRun=${save}
      ...${{ busy, onClose }}>
      <${Segments}
        label=${t('Type')}
        value=${chosen}
        onInput=${(/** @type {number} */ next) => {
          choose(next);
          setNote('');
          setTried(false);
        }}
        options=${kinds.map((kind, at) => [at, kind.label])}
      />
      <${LocationField} value=${location_id} onInput=${setLocation} />
      <${Count}
        autofocus
        label=${isCount ? t('Units counted') : t('Units')}
        value=${quantity}
        onInput=${setQuantity}
        fault=${tried && !isValid ? t('Enter the number of units') : undefined}
        help=${t('Currently {n} on hand', { n: here.on_hand }) + (after === here.on_hand ? '' : ` → ${number(after)}`)}
      />
      ${isCount && html`<p class="small dim">${t('Also count units that are reserved for orders but not shipped yet.')}</p>`}
      ${damaged && html`<p class="small dim">${t('Set aside as damaged and not for sale: {n}', { n: here.damaged })}</p>`}
      ${reasons ? html`
        <${Select}
          label=${t('Reason')}
          value=${note}
          onInput=${setNote}
          fault=${tried && !note ? t('Choose a reason for the stock history') : undefined}
          options=${[['', t('Choose…')], ...reasons.map(one => [one, one])]}
        />
      ` : html`
        <${Text}
          label=${t('Note')}
          placeholder=${path === 'receive' ? t('such as the delivery note’s number') : ''}
          value=${note}
          onInput=${setNote}
        />
      `}
      <${StockRefusal} sku=${sku.id} problem=${problem} />
    <//>
  `;
}
