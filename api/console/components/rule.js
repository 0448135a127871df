// What promotions, coupon batches, flash sales and price lists have in common: a code, a schedule, and
// pages that list, create, change, pause and delete them.

import { send, useResource } from '../lib/api.js';
import { now, number, time, today, toShopTime, zone } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { beforeLeaving, go, href } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html, useState } from '../../browser/lib/ui.js';
import { Badge, Icon, Time } from '../../browser/components/basic.js';
import { AddTier, useTiers } from './agents.js';
import { useLevels } from './choices.js';
import { tidy, useEditor, useWrite } from './edit.js';
import { Text } from '../../browser/components/fields.js';
import { Choices, Code, Moment } from './inputs.js';
import { Item, Menu } from './menu.js';
import { Confirm } from './overlay.js';
import { Meter, Page, UnloadedCard } from './page.js';
import { Reason } from './state.js';

/** @typedef {import('./form.js').Binder} Binder */
/** @typedef {{ code: string, name?: string, status?: string, starts_at: string | null, ends_at: string | null }} Rule */
/** @typedef {{ rule: any, values: any, field: Binder, set: (some: object) => void, locked: boolean }} RuleForm */

/** @param {{ of: Rule, usedUp?: boolean }} props */
export function RuleBadge({ of: { status, starts_at, ends_at }, usedUp }) {
  if (ends_at && Date.parse(ends_at) <= now.value) return html`<${Badge} glyph="stop">${t('Ended')}<//>`;
  if (status === 'PAUSED')
    return html`
      <${Badge} tone="warn" glyph="half">
        ${t('Paused')}
      <//>
    `;
  if (usedUp)
    return html`
      <${Badge} tone="warn" glyph="alert">
        ${t('Used up')}
      <//>
    `;
  if (starts_at && Date.parse(starts_at) > now.value)
    return html`
      <${Badge} tone="info" glyph="wait">
        ${t('Scheduled')}
      <//>
    `;
  return html`
    <${Badge} tone="good" glyph="full">
      ${t('Live')}
    <//>
  `;
}

/** @param {Rule} rule */
export function scheduleText({ starts_at, ends_at }) {
  /** Midnight is shown as a day: the first one, or the last one. @param {string} at */
  const show = (at, isEnd = false) => {
    const isDay = toShopTime(at)[1] === '00:00';
    const shown = Date.parse(at) - Number(isDay && isEnd);
    const year = toShopTime(shown)[0].startsWith(today().slice(0, 4)) ? undefined : 'numeric';
    return time(shown, { year, month: 'short', day: 'numeric', ...(!isDay && { hour: '2-digit', minute: '2-digit' }) });
  };
  if (starts_at && ends_at) return `${show(starts_at)} – ${show(ends_at, true)}`;
  if (ends_at) return t('Until {time}', { time: show(ends_at, true) });
  return starts_at ? t('From {time}', { time: show(starts_at) }) : t('No end date');
}

/**
 * Returns the columns of a list of rules: the name, `own`, the schedule and the status.
 * @param {import('./table.js').Column[]} own @param {(rule: any) => boolean} [isUsedUp]
 */
export const ruleColumns = (own, isUsedUp) => [
  {
    id: 'name',
    label: t('Name'),
    cut: true,
    width: '30%',
    phone: 'title',
    cell: (/** @type {Rule} */ { name, code }) => html`
      <span class="two-lines">
        <span>${name ?? code}</span>
        ${name && name !== code && html`<span class="sub not-phone">${code}</span>`}
      </span>
    `,
  },
  ...own,
  {
    id: 'schedule',
    label: t('Schedule'),
    tight: true,
    cell: (/** @type {Rule} */ rule) => html`<span class="dim">${scheduleText(rule)}</span>`,
  },
  {
    id: 'status',
    label: t('Status'),
    tight: true,
    phone: 'state',
    cell: (/** @type {Rule} */ rule) => html`<${RuleBadge} of=${rule} usedUp=${isUsedUp?.(rule)} />`,
  },
];

/** @param {{ used: number, max: number | null }} props */
export const Used = ({ used, max }) => html`
  <span>
    ${number(used)}
    ${max !== null && html`<span class="faint">${` / ${number(max)}`}</span>`}
  </span>
`;

/** Returns the `spark` of a figure that has a limit. @param {number} used @param {number | null} max */
export const gauge = (used, max) =>
  !!max && html`
    <span class="spark">
      <${Meter} part=${used / max} tone=${used / max > 0.9 ? 'warn' : undefined} />
    </span>
  `;

/** The main button of a list. @param {{ to: string, needs?: string, children: any }} props */
export const NewRule = ({ to, needs = 'promotions:write', children }) =>
  may(needs) && html`
    <a class="btn" data-kind="main" href=${href(to)}>
      <${Icon} name="plus" size="s" />
      ${children}
    </a>
  `;

/** @param {{ field: Binder, help?: string }} props */
export const NameFields = ({ field, help }) => html`
  <div class="grid-2">
    <${Text} help=${help} ...${field('name', t('Name'))} />
    <${Code} help=${t('Identifies the rule in orders. Buyers don’t enter it.')} ...${field('code', t('Code'))} />
  </div>
`;

/** @param {{ field: Binder }} props */
export const ScheduleFields = ({ field }) => html`
  <div class="grid-2" data-wide>
    <${Moment} help=${t('Right away, if empty. Time zone: {zone}.', { zone: zone.value })} ...${field('starts_at', t('Starts'))} />
    <${Moment} end help=${t('Without a time, it ends when that day is over.')} ...${field('ends_at', t('Ends'))} />
  </div>
`;

/** @param {{ field: Binder, addsTiers?: boolean }} props */
export function LevelsField({ field, addsTiers }) {
  const bound = field('customer_levels', t('Buyers'));
  const levels = new Map(useLevels());
  const codes = [...new Set([...levels.keys(), ...bound.value])];
  const help = codes.length
    ? t('Everyone, unless you choose levels.')
    : t('Everyone. To limit it to members, add customer levels in Settings.');
  const ofAgents = field('agent_tiers', t('Agent tiers'));
  const chosen = ofAgents.value ?? [];
  const tiers = [...new Set([...useTiers().map(one => one.tier), ...chosen])];
  return html`
    <${Choices} ...${bound} help=${!ofAgents.value?.length && help} options=${codes.map(code => [code, levels.get(code) ?? code])} />
    ${tiers.length > 0 && html`<${Choices} ...${ofAgents} value=${chosen} options=${tiers.map(tier => [tier, tier])} />`}
    ${addsTiers && html`
      <div>
        <${AddTier} onAdd=${(/** @type {string} */ tier) => ofAgents.onInput([...new Set([...chosen, tier])])} />
      </div>
    `}
  `;
}

/**
 * The page of one rule, or of a new one if `id` is "new". `path` is that of the list, in the API and in the console.
 * @param {{ path: string, id: string, list: string, untitled: string, blank: object, form: (props: RuleForm) => any, needs?: string,
 *   permanent?: boolean, write?: (changes: any, version: number) => Promise<unknown>, create?: (rule: any) => Promise<string>,
 *   beforeRemoving?: () => Promise<void>, action?: (props: { rule: any }) => any, unsaved?: string }} props
 *   `permanent`: it cannot be deleted. `write` replaces the PATCH request, and `create` the POST request.
 *   `unsaved` is the note of a new rule.
 */
export function RulePage({
  path,
  id,
  list,
  untitled,
  unsaved = t('It takes effect when you save it, unless you choose a later start.'),
  blank,
  form: Form,
  needs = 'promotions:write',
  permanent,
  write,
  create,
  beforeRemoving,
  action: Action,
}) {
  const [isNew, own, back, locked] = [id === 'new', `${path}/${id}`, [path, list], !may(needs)];
  const { data, error } = useResource(!isNew && own);
  const rule = isNew ? blank : data;
  const post = create ?? (async body => `${path}/${(await send('POST', path, body)).id}`);
  const saveNew = (/** @type {object} */ changes) => post({ ...tidy(blank), ...changes });
  const { values, field, set, view } = useEditor(rule, { path: own, send: isNew ? saveNew : write });
  const [removing, setRemoving] = useState(false);
  const { busy, problem, run } = useWrite(() => {});
  if (!rule)
    return html`
      <${Page} title=${list} back=${back}>
        <${UnloadedCard} error=${error} rows=${9} />
      <//>
    `;

  const isPaused = rule.status === 'PAUSED';
  const toggle = () =>
    run(
      () => send('PATCH', own, { status: isPaused ? 'ACTIVE' : 'PAUSED' }, { version: rule.version }),
      isPaused ? t('Resumed') : t('Paused'),
    );
  const leave = () => {
    beforeLeaving(null);
    go(path);
  };
  return html`
    <${Page}
      back=${back}
      title=${values.name || values.code || untitled}
      badge=${!isNew && html`<${RuleBadge} of=${rule} />`}
      note=${
        isNew ? (
          unsaved
        ) : html`
          <span>
            ${t('Updated')} <${Time} at=${rule.updated_at} />
          </span>
        `
      }
      call=${isNew ? { method: 'POST', path, body: values } : { path: own }}
      actions=${
        !isNew &&
        !locked && html`
          ${Action && html`<${Action} rule=${rule} />`}
          ${rule.status && html`
            <button type="button" class="btn" disabled=${busy} onClick=${toggle}>
              <${Icon} name=${isPaused ? 'play' : 'pause'} size="s" />
              ${isPaused ? t('Resume') : t('Pause')}
            </button>
          `}
          ${!permanent && html`
            <${Menu} shape="square" title=${t('More actions')} label=${html`<${Icon} name="ellipsis" />`}>
              <${Item} icon="trash-2" tone="bad" onClick=${() => setRemoving(true)}>
                ${t('Delete')}
              <//>
            <//>
          `}
        `
      }>
      <${Reason} of=${problem} />
      <${Form} ...${{ rule, values, field, set, locked }} />
      ${view}
      ${removing && html`<${RemoveRule} path=${own} of=${rule} first=${beforeRemoving} onDone=${leave} onClose=${() => setRemoving(false)} />`}
    <//>
  `;
}

/** @param {{ path: string, of: Rule & { version: number }, first?: () => Promise<void>, onDone?: () => void, onClose: () => void }} props */
export function RemoveRule({ path, of, first, onDone, onClose }) {
  const { busy, problem, run } = useWrite(onClose);
  const remove = () =>
    run(async () => {
      await first?.();
      await send('DELETE', path, undefined, { version: of.version }).then(onDone);
    }, t('Deleted'));
  return html`
    <${Confirm}
      title=${t('Delete {name}?', { name: of.name ?? of.code })}
      verb=${t('Delete')}
      ...${{ busy, problem, onClose }}
      onConfirm=${remove}>
      <p>${t('Only what is not in use can be deleted. This cannot be undone.')}</p>
    <//>
  `;
}
