// The dialog in which staff open an after-sales case for a buyer. Its figures are the server's dry run.

import { send, useResource } from '../../lib/api.js';
import { money } from '../../../browser/lib/format.js';
import {
  caseKinds,
  caseRequest,
  kindsFor,
  linesFor,
  replacementOf,
  replacementOptions,
} from '../../../browser/lib/fulfilment.js';
import { t } from '../../../browser/lib/i18n.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { useQuote } from '../../components/bill.js';
import { useWrite } from '../../components/edit.js';
import { Amount, Check, Select, Stepper, Text } from '../../../browser/components/fields.js';
import { useDraft } from '../../components/form.js';
import { ItemLine } from '../../components/item-line.js';
import { ActionDialog } from '../../components/overlay.js';
import { Pairs } from '../../components/page.js';
import { SkuFinder } from '../../components/skus.js';
import { Banner, Loading } from '../../components/state.js';
import { useCasePhotos } from '../aftersales/photos.js';
import { moneyOfCase, pageOfCase } from '../aftersales/words.js';

/** @typedef {import('../../../browser/types').StockLevel} StockLevel */

/** @param {{ order: import('../../../browser/types').Order, onClose: () => void }} props */
export function NewCaseDialog({ order, onClose }) {
  const { data: returnable, error } = useResource(`/orders/${order.order_no}/returnable`);
  const { busy, problem, run } = useWrite(onClose);
  const kinds = returnable ? kindsFor(returnable, order) : [];
  const amount = { currency: order.totals.grand_total.currency };
  const { values, field } = useDraft({ kind: kinds[0], units: {}, replacements: {}, amount, reason: '' }, problem);
  const [found, setFound] = useState(/** @type {Record<number, StockLevel>} */ ({}));
  const request = returnable && caseRequest(returnable, values);
  const body = request && { ...request, ignore_window: values.ignore_window || undefined };
  const preview = /** @type {any} */ (useQuote('/aftersales?dry_run=true', body));
  const photos = useCasePhotos(order.order_no);
  const write = async () => {
    const evidence = await photos.upload();
    const { id } = await send('POST', '/aftersales', { ...body, evidence, reason: values.reason.trim() });
    location.hash = pageOfCase(id, order.order_no) ?? location.hash;
  };
  return html`
    <${ActionDialog}
      title=${t('Return or exchange')}
      note=${t('Opens a case for the buyer, which you can approve next.')}
      verb=${t('Open case')}
      ready=${!!preview.quote && !preview.busy && !!values.reason.trim()}
      problem=${problem ?? error ?? preview.error}
      ...${{ busy, onClose }}
      onRun=${() => run(write, t('Case opened'))}>
      ${!returnable && !error && html`<${Loading} rows=${7} />`}
      ${returnable && !kinds.length && html`<${Banner} text=${t('All items are refunded, exchanged or in an open case.')} />`}
      ${kinds.length > 0 && html`
        <${Select} ...${field('kind', t('Type'))} options=${kinds.map(kind => [kind, caseKinds()[kind].title])} />
        ${linesFor(returnable, values.kind).map(line => html`
          <${ItemLine} of=${line} note=${`${line.max} × ${line.gift ? t('Free gift') : money(line.unit_value)}`}>
            <${Stepper}
              eager
              ...${field(`units/${line.line_id}`, line.name)}
              value=${Math.min(values.units[line.line_id] ?? 0, line.max)}
              max=${line.max}
            />
          <//>
          ${values.kind === 'EXCHANGE' && values.units[line.line_id] > 0 && html`
            <${Replacement}
              ...${field(`replacements/${line.line_id}`, t('Exchange for'))}
              value=${replacementOf(line, values.replacements)}
              line=${line}
              found=${found[line.line_id]}
              onFind=${(/** @type {StockLevel} */ sku) => setFound({ ...found, [line.line_id]: sku })}
            />
          `}
        `)}
        ${values.kind === 'CLAIM' && html`<${Amount} ...${field('amount', t('Amount'))} help=${t('The buyer keeps the items.')} />`}
        <${Text} ...${field('reason', t('Reason'))} help=${t('The buyer sees this.')} />
        ${photos.field}
        ${returnable.obstacle === 'WINDOW_CLOSED' && may('refunds:write') && html`
          <${Check} ...${field('ignore_window', t('Accept it although the return period has ended'))} />
        `}
        ${preview.quote && html`<${Pairs} end of=${moneyOfCase(preview.quote)} />`}
      `}
    <//>
  `;
}

/**
 * A choice among the variants of a line's product, and a search for any other SKU.
 * @param {import('../../components/form.js').Bound & { line: import('../../../browser/types').ReturnableLine, found?: StockLevel,
 *   onFind: (sku: StockLevel) => void }} props
 */
function Replacement({ line, found, onFind, ...bound }) {
  const options = replacementOptions(line);
  if (found && !options.some(([id]) => id === found.sku_id)) options.push([found.sku_id, found.name]);

  // A gift is replaced only by its own SKU.
  const canSearch = !line.gift && may('stock:read');
  /** @param {StockLevel} sku */
  const pick = sku => {
    onFind(sku);
    bound.onInput(sku.sku_id);
  };

  return html`
    <${Select} ...${bound} options=${options} />
    ${canSearch && html`<${SkuFinder} label=${t('Or another product')} onPick=${pick} />`}
  `;
}
