// The panel with the merchant's manual. It is no dialog: the page beside it stays in use.

import { language, t } from '../../browser/lib/i18n.js';
import { readTopics } from '../lib/manual.js';
import { helpTopic, placeHref, placeOf } from '../lib/places.js';
import { match, route } from '../../browser/lib/router.js';
import { html, useEffect, useLayoutEffect, useRef, useState } from '../../browser/lib/ui.js';
import { Icon, Tool } from '../../browser/components/basic.js';
import { Empty, Loading } from './state.js';

/** @typedef {import('../lib/manual.js').Topic} Topic */

export default function Manual() {
  const [topics, setTopics] = useState(/** @type {Topic[] | 'failed' | null} */ (null));
  const [attempt, setAttempt] = useState(0);
  useEffect(() => void readTopics(language().manual).then(setTopics, () => setTopics('failed')), [attempt]);
  const panel = useRef(/** @type {HTMLElement | null} */ (null));
  useLayoutEffect(() => panel.current?.focus({ preventScroll: true }), [helpTopic.value]);
  const close = () => {
    helpTopic.value = null;
    /** @type {HTMLElement | null} */ (document.querySelector('.help-button'))?.focus({ preventScroll: true });
  };
  const content = () => {
    if (!topics) return html`<${Loading} rows=${6} />`;
    if (topics === 'failed') {
      const retry = html`
        <button type="button" class="btn" onClick=${() => setAttempt(attempt + 1)}>
          ${t('Try again')}
        </button>
      `;
      return html`<${Empty} icon="wifi-off" title=${t('Couldn’t load this')} action=${retry} />`;
    }
    const topic = topics.find(one => one.id === helpTopic.value);
    return topic ? html`<${Article} topic=${topic} />` : html`<${Contents} topics=${topics} />`;
  };
  return html`
    <aside
      class="manual"
      ref=${panel}
      tabindex="-1"
      aria-label=${t('Help')}
      onKeyDown=${(/** @type {KeyboardEvent} */ event) => event.key === 'Escape' && close()}>
      <header>
        ${helpTopic.value ? html`
          <button type="button" class="btn" data-kind="quiet" data-size="s" onClick=${() => (helpTopic.value = '')}>
            <${Icon} name="arrow-left" size="s" />
            ${t('All topics')}
          </button>
        ` : html`
          <h2>${t('Help')}</h2>
        `}
        <${Tool} kind="quiet" icon="x" label=${t('Close help')} onClick=${close} />
      </header>
      <div key=${helpTopic.value} tabindex="0">
        ${content()}
      </div>
    </aside>
  `;
}

/** Returns the topics of a page, or else those of the place under which it lies. @param {Topic[]} topics @param {string} path */
function topicsFor(topics, path) {
  /** @type {((screen: string) => unknown)[]} */
  const rules = [screen => screen === path, screen => match([[screen, true]], path), screen => screen === placeOf(path)?.path];
  return rules.map(fits => topics.filter(topic => topic.screens.some(fits))).find(found => found.length) ?? [];
}

/** @param {{ topics: Topic[] }} props */
function Contents({ topics }) {
  const here = topicsFor(topics, route.value.path);
  /** @param {string} title @param {Topic[]} some */
  const group = (title, some) =>
    some.length > 0 && html`
      <section aria-label=${title}>
        <h3 class="small faint">${title}</h3>
        ${some.map(topic => html`
          <button type="button" key=${topic.id} onClick=${() => (helpTopic.value = topic.id)}>
            <span>${topic.title}</span>
            <${Icon} name="chevron-right" size="s" />
          </button>
        `)}
      </section>
    `;
  const others = topics.filter(topic => !here.includes(topic));
  return [group(t('For this page'), here), group(here.length ? t('Other topics') : t('All topics'), others)];
}

/** @param {import('../lib/manual.js').Span} span */
function spanView({ text, isLabel, to }) {
  const address = to && placeHref(to);
  if (address) return html`<a href=${address}>${text}</a>`;
  return isLabel || to ? html`<b>${text}</b>` : text;
}

/** @param {{ topic: Topic }} props */
const Article = ({ topic }) => html`
  <article class="prose">
    <h2>${topic.title}</h2>
    ${topic.blocks.map(({ tag, lines }) =>
      tag === 'p' ? html`
        <p>${lines.flat().map(spanView)}</p>
      ` : html`
        <${tag}>
          ${lines.map(line => html`
            <li>${line.map(spanView)}</li>
          `)}
        <//>
      `,
    )}
  </article>
`;
