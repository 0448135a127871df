// One transfer: its units, its history, and the dialogs that ship and receive it.

import { send, useResource } from '../../lib/api.js';
import { time } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { ActionButtons, Button } from '../../components/actions.js';
import { statusBadge } from '../../../browser/components/basic.js';
import { useWrite } from '../../components/edit.js';
import { useDraft } from '../../components/form.js';
import { Count } from '../../components/inputs.js';
import { useLocations } from '../../components/locations.js';
import { ActionDialog } from '../../components/overlay.js';
import { Card, Page, UnloadedPage } from '../../components/page.js';
import { Principal } from '../../components/payments.js';
import { SkuLabel, useSkus } from '../../components/skus.js';
import { Banner } from '../../components/state.js';
import { Timeline } from '../../../browser/components/timeline.js';
import { UnitsTable } from './levels.js';
import { transferStatuses, transferSteps } from './statuses.js';
import { expectedDay, routeOf } from './transfers.js';

/** @typedef {import('../../../browser/types').StockTransfer} Transfer */

/** @param {import('../../../browser/types').TransferLine} line */
const outstanding = ({ quantity, received, damaged, lost, cancelled }) => quantity - received - damaged - lost - cancelled;

/** @param {{ id: string }} props */
export default function TransferPage({ id }) {
  const [path, back] = [`/stock/transfers/${id}`, ['/stock/transfers', t('Transfers')]];
  /** @type {{ data?: Transfer, error?: Error }} */
  const { data: transfer, error } = useResource(path);
  const locations = useLocations();
  const skus = useSkus(transfer?.lines.map(line => line.sku_id) ?? []);
  // The transfer as it was when the dialog was opened.
  const [seen, setSeen] = useState(/** @type {Transfer | null} */ (null));
  if (!transfer) return html`<${UnloadedPage} back=${back} error=${error} />`;

  const [next] = transfer.allowed_actions;
  const cancel = {
    path: 'cancel',
    when: transfer.allowed_actions.includes('cancel'),
    danger: true,
    icon: 'x',
    label: t('Cancel transfer'),
    cancel: t('Keep transfer'),
    note: transfer.from_location_id
      ? t('The units can then be sold to anybody.')
      : t('The outstanding units are no longer expected.'),
    done: t('Transfer cancelled'),
  };
  return html`
    <${Page}
      width="narrow"
      back=${back}
      call=${{ path }}
      title=${routeOf(locations, transfer)}
      badge=${statusBadge(transferStatuses(), transfer.status)}
      note=${
        html`
          ${[transfer.reference, time(transfer.created_at), transfer.expected_at && t('Expected arrival')]
            .filter(Boolean)
            .join(' · ')}${' '}
          ${expectedDay(transfer)}
        `
      }
      actions=${
        html`
          ${next && may('stock:write') && html`
            <${Button} kind="main" icon=${next === 'ship' ? 'truck' : 'package-open'} onClick=${() => setSeen(transfer)}>
              ${next === 'ship' ? t('Ship transfer') : t('Receive units')}
            <//>
          `}
          <${ActionButtons} of=${[cancel]} path=${path} needs="stock:write" />
        `
      }>
      ${transfer.note && html`<${Banner} text=${transfer.note} />`}
      <${Card} title=${t('Products')} flush>
        <${UnitsTable}
          heads=${[t('Product'), t('Units'), t('Received'), t('Damaged'), t('Lost'), t('Cancelled'), t('Outstanding')]}
          rows=${transfer.lines.map(line => [
            html`<a href=${href(`/stock/${line.sku_id}`)}>
              <${SkuLabel} of=${skus[line.sku_id]} note=${skus[line.sku_id]?.sku_code} />
            </a>`,
            ...[line.quantity, line.received, line.damaged, line.lost, line.cancelled, outstanding(line)],
          ])}
        />
      <//>
      <${Card} title=${t('History')}>
        <${Timeline}
          of=${transfer.history.toReversed().map(({ step, units, by, at }) => {
            const [what, icon] = transferSteps()[step];
            return { what, icon, at, by: html`<${Principal} id=${by} />`, detail: t('{n} unit|{n} units', { n: units }) };
          })}
        />
      <//>
      ${seen && html`<${NextStep} of=${seen} isStale=${seen.version !== transfer.version} skus=${skus} onClose=${() => setSeen(null)} />`}
    <//>
  `;
}

/** Ships or receives units. @param {{ of: Transfer, isStale: boolean, skus: ReturnType<typeof useSkus>, onClose: () => void }} props */
function NextStep({ of, isStale, skus, onClose }) {
  const [step] = of.allowed_actions;
  const open = of.lines.filter(outstanding);
  const { busy, problem, run } = useWrite(onClose);
  const { values, field } = useDraft({ lines: open.map(line => ({ sku_id: line.sku_id, quantity: outstanding(line) })) });
  const figures =
    step === 'ship' ? { quantity: t('Units') } : { quantity: t('Undamaged'), damaged: t('Damaged'), lost: t('Lost') };
  // Text that is no number gives NaN, which disables the button.
  const sum = (/** @type {any} */ line) =>
    Object.keys(figures).reduce((all, name) => all + (typeof line[name] === 'string' ? NaN : (line[name] ?? 0)), 0);
  const n = open.reduce((all, _, at) => all + sum(values.lines[at]), 0) || 0;
  const tooMany = open.map((line, at) => sum(values.lines[at]) > outstanding(line));
  const { done, body, ...texts } =
    step === 'ship'
      ? {
          title: t('Ship transfer'),
          note: t('Units that you leave out stay here and can be sold again.'),
          verb: t('Ship {n} unit|Ship {n} units', { n }),
          done: t('Transfer shipped'),
          body: {},
        }
      : {
          title: t('Receive units'),
          note: t('Units that you leave out can be received later.'),
          verb: t('Record {n} unit|Record {n} units', { n }),
          done: t('Saved'),
          body: { expected_version: of.version },
        };
  const write = () => send('POST', `/stock/transfers/${of.id}/${step}`, { ...body, lines: values.lines.filter(sum) });
  return html`
    <${ActionDialog}
      size="l"
      ready=${n > 0 && !tooMany.includes(true) && !isStale}
      problem=${
        isStale && !busy ? { words: t('This transfer has changed. Close this dialog and check what is outstanding.') } : problem
      }
      onRun=${() => run(write, done)}
      ...${{ ...texts, busy, onClose }}>
      <ul class="picked counted">
        ${open.map((line, at) => {
          const left = t('{n} outstanding', { n: outstanding(line) });
          const sku = skus[line.sku_id];
          return html`
            <li key=${line.sku_id}>
              <${SkuLabel} of=${sku} note=${sku && `${sku.sku_code} · ${left}`} fault=${tooMany[at] ? left : undefined} />
              <div class="line" role="group" aria-label=${sku?.name}>
                ${Object.entries(figures).map(([name, label]) => html`
                  <${Count} placeholder="0" ...${field(`lines/${at}/${name}`, label)} />
                `)}
              </div>
            </li>
          `;
        })}
      </ul>
    <//>
  `;
}
