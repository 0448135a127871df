// The dialog that creates a transfer or an expected delivery.

import { send } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { go } from '../../../browser/lib/router.js';
import { html } from '../../../browser/lib/ui.js';
import { Tool } from '../../../browser/components/basic.js';
import { tidy, useWrite } from '../../components/edit.js';
import { Select, Text } from '../../../browser/components/fields.js';
import { useDraft } from '../../components/form.js';
import { Count, Moment, Optional } from '../../components/inputs.js';
import { locationOptions, useLocations } from '../../components/locations.js';
import { ActionDialog } from '../../components/overlay.js';
import { SkuFinder, SkuLabel, useSkus } from '../../components/skus.js';
import { stockAt } from './levels.js';

/** @param {{ skus?: string[], from?: string, onClose: () => void }} props */
export function NewTransfer({ skus: chosen = [], from = 'default', onClose }) {
  const locations = useLocations();
  const other = locations.find(one => one.id !== from);
  const { busy, problem, run } = useWrite(onClose);
  const { values, set, field } = useDraft(
    {
      from_location_id: other ? from : null,
      to_location_id: other?.id ?? from,
      lines: chosen.map(sku_id => ({ sku_id, quantity: 1 })),
    },
    problem,
  );
  /** @type {{ lines: import('../../components/skus.js').Units[], from_location_id: string | null }} */
  const { lines, from_location_id: source } = values;
  const skus = useSkus(lines.map(line => line.sku_id));
  const create = async () => {
    const { id } = await send('POST', '/stock/transfers', { ...tidy(values), reference: values.reference?.trim() || undefined });
    go(`/stock/transfers/${id}`);
  };
  /** A scanner adds one unit with each scan. @param {{ sku_id: string }} sku */
  const add = ({ sku_id }) => {
    const at = lines.findIndex(line => line.sku_id === sku_id);
    const line = { sku_id, quantity: (Number(lines[at]?.quantity) || 0) + 1 };
    set({ lines: at < 0 ? [...lines, line] : lines.with(at, line) });
  };
  /** @param {typeof lines[0]} line @param {number} at */
  const row = ({ sku_id, quantity }, at) => {
    const [sku, name] = [skus[sku_id], skus[sku_id]?.name ?? ''];
    const stock = sku && source ? stockAt(sku, source) : undefined;
    const n = stock ? stock.on_hand - stock.reserved : Infinity;
    return html`
      <li key=${sku_id}>
        <${SkuLabel}
          of=${sku}
          note=${[sku?.sku_code, stock && t('{n} available', { n })].filter(Boolean).join(' · ')}
          fault=${quantity > n ? t('only {n} available', { n }) : undefined}
        />
        <${Count} unseen ...${field(`lines/${at}/quantity`, t('Units of {name}', { name }))} />
        <${Tool}
          kind="quiet"
          icon="trash-2"
          label=${t('Remove {name}', { name })}
          onClick=${() => set({ lines: lines.toSpliced(at, 1) })}
        />
      </li>
    `;
  };
  return html`
    <${ActionDialog}
      size="l"
      title=${t('New transfer')}
      note=${source ? t('The units are reserved until you ship them.') : t('The units can be sold once you have received them.')}
      verb=${t('Create transfer')}
      ready=${lines.length > 0 && lines.every(line => line.quantity > 0)}
      onRun=${() => run(create, t('Transfer created'))}
      ...${{ busy, problem, onClose }}>
      <div class="grid-2">
        <${Optional} ...${field('from_location_id', t('Comes from'))} none=${t('Supplier')} options=${locationOptions(locations)} />
        <${Select} ...${field('to_location_id', t('Goes to'))} options=${locationOptions(locations)} />
      </div>
      <${SkuFinder} autofocus=${!chosen.length} onPick=${add} />
      ${lines.length > 0 && html`<ul class="picked counted">${lines.map(row)}</ul>`}
      <div class="grid-2">
        <${Text} ...${field('reference', t('Reference'))} />
        <${Moment} end ...${field('expected_at', t('Expected arrival'))} />
      </div>
      <${Text} ...${field('note', t('Note'))} />
    <//>
  `;
}
