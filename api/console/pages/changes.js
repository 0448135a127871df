// The change feed: everything that has happened, one row per event, with its data. Every event is in a
// log entry, and each entry contains the hash of those before it.

import { refresh, useResource } from '../lib/api.js';
import { fromShopTime, money, number, toShopTime } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { href, route, setQuery } from '../../browser/lib/router.js';
import { html, useState } from '../../browser/lib/ui.js';
import { actorName } from '../components/actor.js';
import { Copy, Icon, OrderNo, Time } from '../../browser/components/basic.js';
import { Index } from '../components/log-entry.js';
import { Select, Text } from '../../browser/components/fields.js';
import { Card, Page, Pairs } from '../components/page.js';
import { Principal } from '../components/payments.js';
import { Empty, Fault, Loading } from '../components/state.js';
import { useSteadyRows } from '../components/steady.js';
import { SearchField } from '../components/table.js';
import { groups, iconOf, names, pageOf } from './changes/events.js';

/** @typedef {import('../../browser/types').Event} Event */

const EVENTS_SHOWN = 100;
const MINUTE_MS = 60_000;

/** Whether an event only reserves a code, counts towards a limit, or moves a cursor of the feed. @param {Event} event */
const isBookkeeping = event =>
  ['claim', 'quota', 'price_history', 'price_cursor'].includes(event.aggregate) || event.type.startsWith('shop.feed_cursor.');

/**
 * Returns the request for what was typed into the search, or nothing if that is not a complete id.
 * @param {string} text @param {Record<string, any>} filters @returns {{ path: string, query?: Record<string, any> } | undefined}
 */
function lookupOf(text, filters) {
  if (!text) return { path: '/events', query: filters };
  if (/^evt_\d+_\d+$/.test(text)) return { path: `/events/${text}` };
  if (/^[\da-f]{32}$/.test(text)) return { path: '/events', query: { ...filters, trace_id: text } };
  return /^([a-z]{3}_)?[\da-z]{26}$/.test(text) ? { path: '/events', query: { ...filters, object: text } } : undefined;
}

/** Returns the end of a minute of the shop's clock, in RFC 3339. @param {string} minute Such as 2026-11-20T09:30. */
function endOf(minute) {
  if (!/^\d{4}-\d\d-\d\dT\d\d:\d\d$/.test(minute) || Number.isNaN(Date.parse(minute))) return undefined;
  return new Date(fromShopTime(minute) + MINUTE_MS).toISOString();
}

export default function Changes() {
  const { group = '', q = '', until = '', cursor } = route.value.query;
  const [open, setOpen] = useState('');
  const filters = { type: groups()[group]?.[1].join(','), created_lt: endOf(until), cursor, limit: EVENTS_SHOWN };
  const call = lookupOf(q.trim().toLowerCase(), filters);
  const { data, error, asked } = useResource(call?.path ?? false, call?.query);
  const words = names();
  const found = /** @type {Event[]} */ (call && data && !error ? (data.id ? [data] : data.data) : []);
  const shown = group || q ? found : found.filter(one => !isBookkeeping(one));
  const { rows, page, button } = useSteadyRows(shown, data, one => `${one.index}.${one.sub}`, {
    isHeld: true,
    asked: asked + JSON.stringify(call),
  });
  const latest = () => {
    setQuery({ q: undefined, until: undefined, cursor: undefined });
    refresh();
  };

  return html`
    <${Page} title=${t('Change feed')} note=${t('Everything that has happened in the shop, in order and without gaps.')} call=${call}>
      <${Card} flush label=${t('Change feed')}>
        <div class="list-tools" style=${{ flexWrap: 'wrap' }}>
          <${SearchField} placeholder=${t('Id, order number or trace id')} />
          <${Select}
            unseen
            data-size="s"
            label=${t('Type')}
            value=${group}
            onInput=${(/** @type {string} */ next) => setQuery({ group: next, cursor: undefined })}
            options=${[
              ['', t('All changes')],
              ...Object.entries(groups()).map(([key, [label]]) => [key, label]),
              ['all', t('All, with codes and limits')],
            ]}
          />
          <div class="line">
            <span class="small dim nowrap" aria-hidden="true">
              ${t('Until')}
            </span>
            <${Text}
              unseen
              data-size="s"
              type="datetime-local"
              label=${t('Until')}
              value=${until}
              onInput=${(/** @type {string} */ next) => setQuery({ until: next, cursor: undefined })}
            />
          </div>
          <div class="end">
            ${button}
            ${(q || until || cursor) && html`
              <button type="button" class="btn" data-size="s" onClick=${latest}>
                <${Icon} name="arrow-up" size="s" />
                ${t('Latest')}
              </button>
            `}
          </div>
        </div>
        ${!call && html`<${Empty} icon="search" title=${t('Enter a complete id, order number or trace id')} />`}
        ${call && (error ? html`<${Fault} error=${error} />` : !data && html`<${Loading} rows=${12} />`)}
        ${call && data && !error && !rows.length && html`
          <${Empty} title=${t('No such changes here')}>${data.has_more && t('There may be older ones.')}<//>
        `}
        <ul class="events">
          ${rows.map(event => {
            const key = `${event.index}.${event.sub}`;
            return html`
              <li key=${key}>
                <button type="button" aria-expanded=${open === key} onClick=${() => setOpen(open === key ? '' : key)}>
                  <${Index} of=${event.index} />
                  <${Icon} name=${iconOf(event.type)} size="s" />
                  ${words[event.type] ? html`<b class="strong">${words[event.type]}</b>` : html`<span class="mono tiny">${event.type}</span>`}
                  <span class="cut dim small">${said(event)}</span>
                  <span class="end small faint nowrap">
                    ${event.actor && html`
                      <span class="not-phone">
                        <${Who} event=${event} />
                        ${' · '}
                      </span>
                    `}
                    <${Time} at=${event.time} exact />
                  </span>
                </button>
                ${open === key && html`<${Details} event=${event} />`}
              </li>
            `;
          })}
        </ul>
        <div class="card-foot">
          <span class="btn-row push">
            <button
              type="button"
              class="btn"
              data-size="s"
              disabled=${!call || !page?.has_more}
              onClick=${() => {
                setQuery({ cursor: page.next_cursor }, { replace: false });
                scrollTo(0, 0);
              }}>
              ${t('Older')}
              <${Icon} name="chevron-right" size="s" />
            </button>
          </span>
        </div>
      <//>
    <//>
  `;
}

/** @param {{ event: Event }} props */
const Who = ({ event }) =>
  event.actor?.startsWith('stf_') ? html`<${Principal} id=${event.actor} />` : html`<span title=${event.actor}>${actorName(event)}</span>`;

/** What an event is about, and its most telling values. @param {Event} event */
function said({ data, aggregate, aggregate_id: id }) {
  const { name, title, order_no: no, quantity, delta, amount, grand_total: total, reason } = /** @type {any} */ (data);
  const order = no ?? (aggregate === 'order' && id.replace('ord_', ''));
  const units = quantity ?? delta;
  const sum = amount ?? total;
  return [
    (aggregate === 'claim' ? name?.replace(/^\w+:/, '') : name) ?? title ?? (order && html`<${OrderNo} short of=${order} />`),
    units !== undefined && t('{n} unit|{n} units', { n: units }),
    // The `amount` of a quota is a plain number.
    sum?.currency && money(sum),
    reason,
  ]
    .filter(Boolean)
    .flatMap((part, n) => (n ? [' · ', part] : [part]));
}

/** @param {{ event: Event }} props */
const Details = ({ event }) => {
  const json = JSON.stringify(event.data, null, 2);
  const page = pageOf(event);
  return html`
    <div class="event-details">
      <${Pairs}
        of=${[
          [t('Type'), html`<span class="mono tiny">${event.type}</span>`],
          [
            t('Concerns'),
            page ? html`
              <a class="mono tiny" href=${page}>
                ${event.aggregate_id}
              </a>
            ` : (
              event.aggregate_id
            ),
          ],
          event.actor && [t('Who'), html`<${Who} event=${event} />`],
          [t('Version'), event.aggregate_version],
          event.stock && [t('On hand'), `${number(event.stock.on_hand_pre)} → ${number(event.stock.on_hand_post)}`],
          event.stock && [t('Reserved'), `${number(event.stock.reserved_pre)} → ${number(event.stock.reserved_post)}`],
          [t('Event'), html`<span class="mono tiny">${`evt_${event.index}_${event.sub}`}</span>`],
          [t('Trace'), html`<span class="mono tiny">${event.trace_id}</span>`],
          [t('Hash of the log before it'), html`<span class="mono tiny">${event.prev_hash.slice(0, 16)}…</span>`],
        ]}
      />
      <div class="btn-row">
        ${!isBookkeeping(event) && event.aggregate_id && html`
          <a class="btn" data-size="s" href=${href('/changes', { q: event.aggregate_id })}>
            ${t('All its changes')}
          </a>
        `}
        <a class="btn" data-size="s" href=${href('/changes', { q: event.trace_id, until: toShopTime(event.time).join('T') })}>
          ${t('Changes of the same request')}
        </a>
      </div>
      <div class="line">
        <code class="code">${json}</code>
        <${Copy} text=${json} />
      </div>
    </div>
  `;
};
