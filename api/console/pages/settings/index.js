// The index of the settings, and that of the area for operators and developers. A search covers both.

import { t } from '../../../browser/lib/i18n.js';
import { isInUse, placeOf, waitingIn } from '../../lib/places.js';
import { go, href, route, setQuery } from '../../../browser/lib/router.js';
import { html } from '../../../browser/lib/ui.js';
import { Badge, Icon } from '../../../browser/components/basic.js';
import { Text } from '../../../browser/components/fields.js';
import { Card, Page } from '../../components/page.js';
import { Empty } from '../../components/state.js';
import { findSections } from './sections.js';

export default function SettingsIndex() {
  const isSystem = route.value.path === '/system';
  const text = route.value.query.q ?? '';
  const found = findSections(text).filter(one => text.trim() || one.isSystem === isSystem);
  const topics = new Map(found.map(one => [one.topic, one.icon]));

  /** @param {Event} event */
  const openFirst = event => {
    event.preventDefault();
    if (text && found.length) go(found[0].path);
  };

  return html`
    <${Page} width="narrow" title=${isSystem ? t('System') : t('Settings')} note=${isSystem && t('For operators and developers.')}>
      <form role="search" onSubmit=${openFirst}>
        <${Text}
          unseen
          type="search"
          icon="search"
          label=${t('Search the settings')}
          placeholder=${t('Search the settings')}
          value=${text}
          onInput=${(/** @type {string} */ q) => setQuery({ q })}
        />
      </form>
      <div class="settings-index">
        ${[...topics].map(([topic, icon]) => html`
          <${Card} flush key=${topic} title=${topic} end=${html`<${Icon} name=${icon} />`}>
            ${found.filter(one => one.topic === topic).map(entry)}
          <//>
        `)}
      </div>
      ${!found.length && html`
        <${Card}>
          <${Empty} icon="search" title=${t('No results for “{text}”', { text })} />
        <//>
      `}
    <//>
  `;
}

/** @param {import('./sections.js').Section} section */
function entry({ path, label, words }) {
  const place = placeOf(path);
  const waiting = place?.path === path ? waitingIn([place]) : 0;
  return html`
    <a key=${path} href=${href(path)}>
      <span class="line">
        <b class="strong">${label}</b>
        ${!isInUse(place?.module) && html`<${Badge} glyph="wait">${t('Not in use')}<//>`}
        ${waiting > 0 && html`<span class="count">${waiting}</span>`}
      </span>
      <small class="dim">${words}</small>
    </a>
  `;
}
