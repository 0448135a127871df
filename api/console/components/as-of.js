// Shows a page as it was: the control that sets `as_of` in the URL, and the banner of such a page.

import { clock, fromShopTime, time, today, toShopTime } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { route, setQuery } from '../../browser/lib/router.js';
import { html, useState } from '../../browser/lib/ui.js';
import { Icon } from '../../browser/components/basic.js';
import { Text } from '../../browser/components/fields.js';
import { Item, Menu } from './menu.js';
import { Card, UnloadedCard } from './page.js';
import { Banner, Empty } from './state.js';

const DAY = /^\d{4}-\d\d-\d\d$/;
const MINUTE_MS = 60_000;
/** Maximum time by which `clock` is ahead of the server. */
const CLOCK_ERROR_MS = 3_000;

/** Pages and sortings of the present do not fit the past. @param {string} [as_of] */
function show(as_of) {
  setQuery({ as_of, cursor: undefined, from: undefined, sort: undefined, low: undefined }, { replace: false });
  scrollTo(0, 0);
}

/** Returns the day and the time of day that the URL names, if it names no log entry. */
function chosen() {
  const { as_of = '' } = route.value.query;
  if (!as_of.includes('-') || Number.isNaN(Date.parse(as_of))) return ['', ''];
  return DAY.test(as_of) ? [as_of, ''] : toShopTime(as_of);
}

export const AsOf = () => html`
  <${Menu}
    label=${
      html`
        <${Icon} name="clock" size="s" />
        ${t('As of…')}
      `
    }>
    ${(/** @type {() => void} */ close) => html`<${AsOfChoice} onDone=${close} />`}
  <//>
`;

/** @param {{ onDone: () => void, onPick?: (as_of: string) => void }} props */
export function AsOfChoice({ onDone, onPick = show }) {
  const [day, setDay] = useState(chosen()[0] || today());
  const [hour, setHour] = useState(chosen()[1]);
  const latest = day === today() ? toShopTime(clock())[1] : undefined;
  const instant = (/** @type {number} */ at) => new Date(at).toISOString();
  /** @param {Event} event */
  const submit = event => {
    event.preventDefault();
    onDone();
    // Pages show times without seconds, so a minute includes all that happened in it. The server rejects the future.
    onPick(hour ? instant(Math.min(fromShopTime(`${day}T${hour}`) + MINUTE_MS - 1, clock() - CLOCK_ERROR_MS)) : day);
  };
  const yesterday = instant(Date.parse(today()) - 1).slice(0, 10);
  return html`
    <${Item} onClick=${() => onPick(instant(clock() - 10 * MINUTE_MS))}>${t('10 minutes ago')}<//>
    <${Item} onClick=${() => onPick(instant(clock() - 60 * MINUTE_MS))}>${t('An hour ago')}<//>
    <${Item} onClick=${() => onPick(yesterday)}>${t('End of yesterday')}<//>
    <hr />
    <form class="pad as-of" onSubmit=${submit}>
      <${Text} label=${t('Date')} type="date" required min="1970-01-02" max=${today()} value=${day} onInput=${setDay} />
      <${Text}
        label=${t('Time of day')}
        help=${t('Leave it empty for the end of the day.')}
        type="time"
        max=${latest}
        value=${hour}
        onInput=${setHour}
      />
      <button class="btn" data-kind="main">
        ${t('Show the past')}
      </button>
    </form>
  `;
}

/** Returns the time that the URL names, in words. */
export function pastText() {
  const [{ as_of }, [day, hour]] = [route.value.query, chosen()];
  return hour
    ? time(as_of, { dateStyle: 'long', timeStyle: 'short' })
    : day
      ? t('the end of {day}', { day: time(day, { dateStyle: 'long', timeZone: 'UTC' }) })
      : t('log entry {index}', { index: as_of });
}

/** `detail` says what the page omits. @param {{ detail: string }} props */
export function PastBanner({ detail }) {
  const text = t('You are looking at the past: {when}. Nothing can be changed here.', { when: pastText() });
  return html`
    <${Banner} tone="warn" text=${text} detail=${detail}>
      <button type="button" onClick=${() => show()}>
        ${t('Back to the present')}
      </button>
    <//>
  `;
}

/** Stands in for a past state that is loading, or that cannot be shown. @param {{ error?: import('../lib/api.js').Problem }} props */
export function UnloadedPast({ error }) {
  const title = { 404: t('This did not exist at that time'), 410: t('The state at that time is not known') }[error?.status ?? 0];
  return title ? html`
    <${Card}>
      <${Empty} icon="history" title=${title}>
        ${t('Choose a later time.')}
      <//>
    <//>
  ` : html`
    <${UnloadedCard} error=${error} />
  `;
}
