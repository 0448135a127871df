// The dialog that creates or changes a webhook, with the choice of event types, and the one that shows its secret.

import { get, send, useResource } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { isInUse } from '../../lib/places.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Icon } from '../../../browser/components/basic.js';
import { FormDialog } from '../../components/dialog-form.js';
import { Check, Text } from '../../../browser/components/fields.js';
import { Secret } from '../../components/secret.js';
import { Loading, Reason } from '../../components/state.js';
import { names } from '../changes/events.js';

/** @typedef {import('../../../browser/types').EventType} EventType */

/** The API refuses more. */
const TYPES_MAX = 50;
/** No webhook receives these. */
const UNSENT = ['feed_cursor', 'parked_delivery'];

/** The groups of types by the first part of their names, in the order in which they are shown. @returns {Record<string, string>} */
const groupNames = () => ({
  order: t('Orders'),
  payment: t('Payments'),
  fulfilment: t('Shipments'),
  aftersale: t('After-sales'),
  inventory: t('Stock'),
  catalog: t('Catalogue'),
  customer: t('Accounts'),
  buyers: t('Customers'),
  wallet: t('Wallet'),
  marketing: t('Marketing'),
  agent: t('Agents'),
  billing: t('Invoices'),
  content: t('Online shop'),
  media: t('Files'),
  notifications: t('Messages'),
  people: t('Staff'),
  shop: t('Shop'),
});

/** @param {EventType} one */
const isOfAgents = one => one.type.startsWith('agent.');

/** A shop without agents gets their types only if a subscription other than `*` selects one. @param {string[]} subscribed */
export function useEventTypes(subscribed) {
  const { data, error } = useResource('/schemas/events');
  /** @type {EventType[]} */
  const sent = data?.data.filter((/** @type {EventType} */ one) => !UNSENT.includes(one.aggregate)) ?? [];
  const showsAgents = isInUse('AGENTS') || subscribed.some(name => name !== '*' && selectedBy(sent, name).some(isOfAgents));
  const all = sent.filter(one => showsAgents || !isOfAgents(one));
  const groups = [...new Set([...Object.keys(groupNames()), ...all.map(one => one.type.split('.')[0])])]
    .map(key => ({ key, label: groupNames()[key] ?? key, types: all.filter(one => one.type.startsWith(`${key}.`)) }))
    .filter(group => group.types.length);
  return { all, groups, error };
}

/** Returns the types that a type, an alias or a pattern selects, by the rules of the API. @param {EventType[]} all @param {string} name */
export function selectedBy(all, name) {
  if (!/(^|\.)\*$/.test(name)) return all.filter(one => one.type === name || one.aliases.includes(name));
  const below = all.filter(one => one.type.startsWith(name.slice(0, -1)));
  return below.every(one => one.bookkeeping) ? below : below.filter(one => !one.bookkeeping);
}

/** @param {import('../../components/form.js').Bound} props */
export function TypePicker({ label, value, onInput, fault }) {
  // A group must not vanish when its last type is unticked.
  const [initial] = useState(value);
  const { all, groups, error } = useEventTypes([...initial, ...value]);
  const [search, setSearch] = useState('');
  const [chosen, words, text] = [/** @type {string[]} */ (value), names(), search.trim().toLowerCase()];
  const covered = new Set(chosen.flatMap(name => selectedBy(all, name)));
  /** A pattern replaces the names that it includes. @param {string} name @param {boolean} on */
  const toggle = (name, on) => {
    const included = on ? selectedBy(all, name) : [];
    const others = chosen.filter(other => other !== name && !selectedBy(all, other).every(one => included.includes(one)));
    onInput(on ? [...others, name] : others);
  };
  /** @param {string} name @param {string} [title] */
  const choice = (name, title) => {
    const isOn =
      selectedBy(all, name).every(one => covered.has(one)) &&
      (chosen.includes(name) || !name.endsWith('*') || chosen.includes('*'));
    return html`
      <${Check}
        key=${name}
        label=${title ?? html`<span class="mono tiny">${name}</span>`}
        help=${title && html`<span class="mono">${name}</span>`}
        value=${isOn}
        disabled=${isOn && !chosen.includes(name)}
        onInput=${(/** @type {boolean} */ on) => toggle(name, on)}
      />
    `;
  };
  const isPattern = text.endsWith('.*') && selectedBy(all, text).length > 0;
  const found = all.filter(one =>
    [one.type, ...one.aliases, words[one.type]].join(' ').toLowerCase().includes(text.replace(/\*$/, '')),
  );
  const tooMany = chosen.length > TYPES_MAX && t('There can be at most {n}', { n: TYPES_MAX });
  return html`
    <${Text}
      label=${label}
      icon="search"
      placeholder=${t('Search, or enter a pattern such as payment.refund.*')}
      value=${search}
      onInput=${setSearch}
      onKeyDown=${(/** @type {KeyboardEvent} */ event) => event.key === 'Enter' && event.stopPropagation()}
      fault=${fault || tooMany}
    />
    <div class="type-pick" role="group" aria-label=${t('Event types')}>
      ${error ? html`<${Reason} of=${error} />` : !all.length && html`<${Loading} />`}
      ${all.length > 0 && text && html`
        <div>
          ${isPattern && choice(text, t('All of these, also future types'))}
          ${found.map(one => choice(one.type, words[one.type]))}
          ${!found.length && html`<p class="small dim">${t('There is no such event type')}</p>`}
        </div>
      `}
      ${all.length > 0 && !text && html`
        <div>${choice('*', t('All events, except internal ones'))}</div>
        ${groups.map(({ key, label: title, types }) => html`
          <details key=${key}>
            <summary>
              <${Icon} name="chevron-right" size="s" />
              <b class="strong">${title}</b>
              <span class="push tiny faint">
                ${types.filter(one => covered.has(one)).length} / ${types.length}
              </span>
            </summary>
            <div>
              ${choice(`${key}.*`, t('All of these, also future types'))}
              ${types.map(one => choice(one.type, words[one.type]))}
            </div>
          </details>
        `)}
      `}
    </div>
    <div class="line" data-wrap>
      ${!chosen.length && html`<span class="small dim">${t('Choose at least one')}</span>`}
      ${chosen.map(name => html`
        <button
          key=${name}
          type="button"
          class="chip"
          data-on
          title=${t('Remove')}
          onClick=${() => onInput(chosen.filter(other => other !== name))}>
          <span class="mono tiny">${name}</span>
          <${Icon} name="x" size="s" />
        </button>
      `)}
    </div>
  `;
}

/**
 * The shop raises the version too, as when a replay ends. Only a change of the settings is a conflict.
 * @param {string} list the path of the resources @param {string[]} settings
 * @returns {(seen: any, method: string, body?: object) => Promise<any>}
 */
export const writerOver = (list, settings) => async (seen, method, body) => {
  const path = `${list}/${seen.id}`;
  const { body: latest } = await get(path);
  const [before, after] = [seen, latest].map(one => JSON.stringify(settings.map(name => one[name])));
  return send(method, path, body, { version: before === after ? latest.version : seen.version });
};

export const writeOver = writerOver('/webhooks', ['name', 'url', 'types']);

/** @param {{ webhook?: import('../../../browser/types').Webhook, onCreated?: (made: any) => void, onClose: () => void }} props */
export function WebhookDialog({ webhook, onCreated, onClose }) {
  const { name, url = '', types = [] } = webhook ?? {};
  /** @param {any} values */
  const write = async values => {
    // The API cannot remove a name, and says so if it gets an empty one.
    const body = { name: values.name || (name ? '' : undefined), url: values.url, types: values.types };
    if (webhook) await writeOver(webhook, 'PATCH', body);
    else onCreated?.(await send('POST', '/webhooks', body));
  };
  return html`
    <${FormDialog}
      size="l"
      title=${webhook ? t('Edit webhook') : t('New webhook')}
      note=${webhook ? t('Events that wait go to the new address.') : t('It receives the events from now on that you may read.')}
      verb=${webhook ? t('Save') : t('Create webhook')}
      done=${webhook ? t('Saved') : ''}
      initial=${{ name, url, types }}
      required=${['url']}
      ...${{ write, onClose }}>
      ${(/** @type {import('../../components/form.js').Binder} */ field) => html`
        <div class="stack">
          <${Text} ...${field('url', t('URL'))} type="url" placeholder="https://erp.example.com/agora" autofocus />
          <${Text} ...${field('name', t('Name'))} placeholder=${t('Optional')} />
        </div>
        <${TypePicker} ...${field('types', t('Events'))} />
      `}
    <//>
  `;
}

/** @param {{ text: string, onClose: () => void }} props */
export const WebhookSecret = ({ text, onClose }) => html`
  <${Secret}
    title=${t('Signing secret')}
    note=${t('It is shown only now. Your server needs it to verify that a message comes from this shop.')}
    ...${{ text, onClose }}
  />
`;
