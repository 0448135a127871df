// Maintenance windows, in which buyers and programs cannot write.

import { send, useResource } from '../lib/api.js';
import { uuid } from '../../browser/lib/browser.js';
import { fromShopTime, now, time, toShopTime, zone } from '../../browser/lib/format.js';
import { shopLanguages, t } from '../../browser/lib/i18n.js';
import { may } from '../lib/session.js';
import { html, useState } from '../../browser/lib/ui.js';
import { Badge } from '../../browser/components/basic.js';
import { FormDialog } from '../components/dialog-form.js';
import { Check, Period, Text } from '../../browser/components/fields.js';
import { Card, Page, UnloadedCard } from '../components/page.js';
import { Empty } from '../components/state.js';

/** @typedef {import('../../browser/types').MaintenanceWindow} MaintenanceWindow */

const PATH = '/cluster/maintenance';
const mayChange = () => may('cluster:write') || may('settings:write');

export default function Maintenance() {
  const { data, error } = useResource(PATH);
  const [newName, setNewName] = useState('');
  const windows = /** @type {MaintenanceWindow[]} */ ([...(data?.windows ?? [])].reverse());
  const nowMs = Math.max(now.value, Date.parse(data?.as_of_time));
  return html`
    <${Page}
      title=${t('Maintenance')}
      call=${{ path: PATH }}
      note=${t('Buyers can browse and pay for existing orders, but not order. Staff can work as usual.')}
      actions=${
        mayChange() && html`
          <button type="button" class="btn" data-kind="main" onClick=${() => setNewName(uuid().slice(0, 8))}>
            ${t('New maintenance')}
          </button>
        `
      }>
      ${error || !data ? html`
        <${UnloadedCard} error=${error} rows=${2} />
      ` : html`
        <${Card} flush>
          ${!windows.length && html`<${Empty} icon="clock" title=${t('No maintenance is planned')} />`}
          ${windows.map(one => html`
            <${Row} key=${one.name} one=${one} nowMs=${nowMs} />
          `)}
        <//>
      `}
      ${newName && html`<${WindowDialog} name=${newName} onClose=${() => setNewName('')} />`}
    <//>
  `;
}

/** @param {{ one: MaintenanceWindow, nowMs: number }} props */
function Row({ one, nowMs }) {
  const [dialog, setDialog] = useState('');
  const close = () => setDialog('');
  const isOver = !one.until_ended && Date.parse(one.ends_at) <= nowMs;
  const isActive = !isOver && Date.parse(one.starts_at) <= nowMs;
  const verb = isActive ? t('End maintenance') : t('Cancel maintenance');
  return html`
    <div class="card-part stack">
      <b class="strong" dir="auto">
        ${one.reason}
      </b>
      <p class="small dim">
        <${Badge} tone=${isActive ? 'warn' : ''}>${isActive ? t('In progress') : isOver ? t('Ended') : t('Planned')}<//>
        ${` ${time(one.starts_at)} – ${time(one.ends_at)}${one.until_ended ? ` · ${t('Ends only by hand')}` : ''}`}
      </p>
      ${!isOver && mayChange() && html`
        <div class="line">
          <button type="button" class="btn" data-size="s" onClick=${() => setDialog('edit')}>
            ${t('Edit')}
          </button>
          <button type="button" class="btn" data-size="s" onClick=${() => setDialog('end')}>
            ${verb}
          </button>
        </div>
      `}
    </div>
    ${dialog === 'edit' && html`<${WindowDialog} name=${one.name} before=${one} onClose=${close} />`}
    ${dialog === 'end' && html`
      <${FormDialog}
        title=${verb}
        note=${one.reason}
        verb=${verb}
        write=${() => send('DELETE', `${PATH}/${one.name}`)}
        onClose=${close}
      />
    `}
  `;
}

/** @param {{ name: string, before?: MaintenanceWindow, onClose: () => void }} props */
function WindowDialog({ name, before, onClose }) {
  const initial = {
    reason: before?.reason ?? '',
    translations: { ...Object.fromEntries(Object.keys(shopLanguages).map(tag => [tag, ''])), ...before?.translations },
    starts_at: before ? toShopTime(before.starts_at).join('T') : '',
    duration: `${before ? Math.ceil((Date.parse(before.ends_at) - Date.parse(before.starts_at)) / 60_000) : 30}m`,
    until_ended: before?.until_ended ?? false,
  };
  /** @param {typeof initial} values */
  const write = values =>
    send('PUT', `${PATH}/${name}`, {
      ...values,
      translations: Object.fromEntries(Object.entries(values.translations).filter(([, text]) => text)),
      starts_at: values.starts_at ? new Date(fromShopTime(values.starts_at)).toISOString() : undefined,
    });
  return html`
    <${FormDialog}
      title=${t('Maintenance')}
      required=${['reason']}
      verbOf=${(/** @type {typeof initial} */ values) => (values.starts_at ? t('Save') : t('Stop new orders now'))}
      ...${{ initial, write, onClose }}>
      ${(/** @type {import('../components/form.js').Binder} */ field) => html`
        <${Text} maxlength="200" ...${field('reason', t('Reason that buyers see'))} />
        <details>
          <summary>${t('The reason in other languages')}</summary>
          <div class="stack">
            ${Object.entries(shopLanguages).map(([tag, label]) => html`
              <${Text} key=${tag} lang=${tag} maxlength="200" ...${field(`translations/${tag}`, label)} />
            `)}
          </div>
        </details>
        <${Text}
          type="datetime-local"
          help=${t('In {zone}. Leave it empty to begin now.', { zone: zone.value })}
          ...${field('starts_at', t('Start of the work'))}
        />
        <${Period} ...${field('duration', t('Expected duration'))} />
        <${Check}
          help=${t('Otherwise the shop takes orders again when the time is up.')}
          ...${field('until_ended', t('Ends only by hand'))}
        />
      `}
    <//>
  `;
}
