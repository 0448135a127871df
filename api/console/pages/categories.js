// The tree of categories: create, rename, hide, schedule, move, delete.

import { refresh, send, useList } from '../lib/api.js';
import { fromShopTime } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { href } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html, useState } from '../../browser/lib/ui.js';
import { Badge, Icon, Time } from '../../browser/components/basic.js';
import { useWrite } from '../components/edit.js';
import { Select, Text } from '../../browser/components/fields.js';
import { Item, Menu } from '../components/menu.js';
import { ActionDialog, Confirm } from '../components/overlay.js';
import { Card, Page } from '../components/page.js';
import { Empty, Fault, Loading } from '../components/state.js';
import { toast } from '../../browser/components/toast.js';

/** @typedef {import('../../browser/types').CategoryInTree} Category */
/** @typedef {{ kind: 'add' | 'edit' | 'move' | 'delete', of?: Category }} Task */

export default function Categories() {
  const { data, error } = useList('/categories/tree');
  const [task, setTask] = useState(/** @type {Task | null} */ (null));
  const rows = /** @type {Category[]} */ (data?.data ?? []);
  const close = () => setTask(null);
  const create = html`
    <button type="button" class="btn" data-kind="main" onClick=${() => setTask({ kind: 'add' })}>
      <${Icon} name="plus" size="s" />
      ${t('New category')}
    </button>
  `;
  return html`
    <${Page} width="narrow" title=${t('Categories')} call=${{ path: '/categories/tree' }} actions=${may('catalog:write') && create}>
      <${Card} flush label=${t('Categories')}>
        ${error && html`<${Fault} error=${error} />`}
        ${!data && !error && html`<${Loading} rows=${6} />`}
        ${data && !rows.length && html`
          <${Empty} icon="layers" title=${t('No categories yet')} action=${may('catalog:write') && create}>
            ${t('Categories help buyers to find products. They can be nested, up to ten levels.')}
          <//>
        `}
        ${rows.length > 0 && html`
          <div class="table-box">
            <table class="table as-cards" data-short>
              <thead>
                <tr>
                  <th>${t('Name')}</th>
                  <th class="tight">${t('Status')}</th>
                  <th class="tight">${t('Next change')}</th>
                  <th class="tight">
                    <span class="unseen">${t('More actions')}</span>
                  </th>
                </tr>
              </thead>
              <tbody>
                ${rows.map(row => html`
                  <${Row} key=${row.id} row=${row} onTask=${setTask} />
                `)}
              </tbody>
            </table>
          </div>
        `}
        ${data?.has_more && html`<p class="card-foot">${t('Only the first {n} categories are shown.', { n: rows.length })}</p>`}
      <//>
      ${(task?.kind === 'add' || task?.kind === 'edit') && html`<${Edit} task=${task} onClose=${close} />`}
      ${task?.kind === 'move' && task.of && html`<${Move} row=${task.of} rows=${rows} onClose=${close} />`}
      ${task?.kind === 'delete' && task.of && html`<${Delete} row=${task.of} onClose=${close} />`}
    <//>
  `;
}

/** @param {{ row: Category, onTask: (task: Task) => void }} props */
function Row({ row, onTask }) {
  const next = row.schedule.find(one => Date.parse(one.at) > Date.now());
  const toggle = async () => {
    const status = row.status === 'ACTIVE' ? 'HIDDEN' : 'ACTIVE';
    await send('PATCH', `/categories/${row.id}`, { status }, { version: row.version }).catch(fault => toast(fault.words));
    refresh();
  };
  return html`
    <tr>
      <td data-phone="title" class="cut">
        <span class="branch" style=${{ paddingInlineStart: `${(row.depth - 1) * 1.5}rem` }}>
          ${row.depth > 1 && html`<${Icon} name="corner-down-right" size="s" />`}
          <a class="row" href=${href(`/categories/${row.id}`)}>
            ${row.name}
          </a>
        </span>
      </td>
      <td data-phone="state" class="tight">
        <${Badge} of=${row.status}>${row.status === 'ACTIVE' ? t('Visible') : t('Hidden')}<//>
      </td>
      <td data-phone="sub" class="tight">
        ${next ? html`
          ${next.status === 'ACTIVE' ? t('Visible') : t('Hidden')} <${Time} at=${next.at} exact />
        ` : html`
          <span class="faint not-phone">–</span>
        `}
      </td>
      <td data-phone="end" class="tight">
        ${may('catalog:write') && html`
          <${Menu}
            kind="quiet"
            size="s"
            shape="square"
            title=${t('Actions for {name}', { name: row.name })}
            label=${html`<${Icon} name="ellipsis" />`}>
            <${Item} icon="tag" href=${href('/products', { category_id: row.id })}>
              ${t('Products')}
            <//>
            <${Item} icon="pencil" onClick=${() => onTask({ kind: 'edit', of: row })}>
              ${t('Rename or schedule')}
            <//>
            <${Item} icon="plus" onClick=${() => onTask({ kind: 'add', of: row })}>
              ${t('Add a subcategory')}
            <//>
            <${Item} icon="eye" onClick=${toggle}>
              ${row.status === 'ACTIVE' ? t('Hide') : t('Show')}
            <//>
            <${Item} icon="arrow-right" onClick=${() => onTask({ kind: 'move', of: row })}>
              ${t('Move')}
            <//>
            <hr />
            <${Item} icon="trash-2" tone="bad" onClick=${() => onTask({ kind: 'delete', of: row })}>
              ${t('Delete')}
            <//>
          <//>
        `}
      </td>
    </tr>
  `;
}

/** @param {{ task: Task, onClose: () => void }} props */
function Edit({ task, onClose }) {
  const old = task.kind === 'edit' ? task.of : undefined;
  const [name, setName] = useState(old?.name ?? '');
  const [at, setAt] = useState('');
  const { busy, problem, run } = useWrite(onClose);
  const status = old?.status ?? 'ACTIVE';
  const next = status === 'ACTIVE' ? 'HIDDEN' : 'ACTIVE';
  const save = () => {
    const schedule = at
      ? [
          ...(old?.schedule ?? []).filter(one => Date.parse(one.at) > Date.now()),
          { at: new Date(fromShopTime(at)).toISOString(), status: next },
        ]
      : undefined;
    const given = { name: name.trim(), schedule };
    return run(
      () =>
        old
          ? send('PATCH', `/categories/${old.id}`, given, { version: old.version })
          : send('POST', '/categories', { ...given, parent_id: task.of?.id ?? null }),
      t('Saved'),
    );
  };
  return html`
    <${ActionDialog}
      title=${old ? t('Edit category') : task.of ? t('New category in {name}', { name: task.of.name }) : t('New category')}
      onClose=${onClose}
      verb=${t('Save')}
      busy=${busy}
      ready=${!!name.trim()}
      problem=${problem}
      onRun=${save}>
      <${Text} label=${t('Name')} autofocus value=${name} fault=${problem?.at?.('/name')} onInput=${setName} />
      <${Text}
        label=${next === 'HIDDEN' ? t('Hide it at') : t('Show it at')}
        type="datetime-local"
        help=${t('Optional, in the shop’s time zone. It then changes by itself.')}
        value=${at}
        fault=${problem?.at?.(`/schedule/${old?.schedule.length ?? 0}/at`)}
        onInput=${setAt}
      />
    <//>
  `;
}

/** @param {{ row: Category, rows: Category[], onClose: () => void }} props */
function Move({ row, rows, onClose }) {
  const [parent, setParent] = useState(row.parent_id ?? '');
  const { busy, problem, run } = useWrite(onClose);
  // What is below the category follows it in the tree, with a greater depth.
  const from = rows.indexOf(row);
  const after = rows.findIndex((one, n) => n > from && one.depth <= row.depth);
  const others = rows.filter((_, n) => n < from || (after > 0 && n >= after));
  return html`
    <${ActionDialog}
      title=${t('Move {name}', { name: row.name })}
      note=${t('Everything below it moves with it.')}
      onClose=${onClose}
      verb=${t('Move')}
      busy=${busy}
      ready=${parent !== (row.parent_id ?? '')}
      problem=${problem}
      onRun=${() => run(() => send('POST', `/categories/${row.id}/move`, { parent_id: parent || null }), t('Moved'))}>
      <${Select}
        label=${t('Into')}
        value=${parent}
        onInput=${setParent}
        options=${[['', t('The top level')], ...others.map(one => [one.id, `${'\u2003'.repeat(one.depth - 1)}${one.name}`])]}
      />
    <//>
  `;
}

/** @param {{ row: Category, onClose: () => void }} props */
function Delete({ row, onClose }) {
  const { busy, problem, run } = useWrite(onClose);
  return html`
    <${Confirm}
      title=${t('Delete {name}?', { name: row.name })}
      verb=${t('Delete')}
      busy=${busy}
      problem=${problem}
      onClose=${onClose}
      onConfirm=${() => run(() => send('DELETE', `/categories/${row.id}`, undefined, { version: row.version }), t('Deleted'))}>
      <p>${t('Its products stay, but are no longer in this category.')}</p>
    <//>
  `;
}
