// The names of shipping methods, promotions, levels and tiers in one language.

import { useList, useResource } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { route, setQuery } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html } from '../../../browser/lib/ui.js';
import { Select, Text } from '../../../browser/components/fields.js';
import { Card, UnloadedCard } from '../../components/page.js';
import { languageOptions, useShopLanguages } from '../../components/translations.js';
import { WordsPage, nameOf, useTextsEditor } from './words-frame.js';

export default function Names() {
  const { shop, error, own, further } = useShopLanguages();
  const offered = [...further, own];
  const language = offered.find(code => code === route.value.query.lang) ?? offered[0];
  const path = `/words/${language}/names`;
  return html`
    <${WordsPage} call=${shop && { path }}>
      ${shop ? html`<${Editor} key=${language} ...${{ path, language, offered }} />` : html`<${UnloadedCard} error=${error} />`}
    <//>
  `;
}

/** Returns the heading of each name that the shop uses, as far as this person may read them. */
function useOriginals() {
  const sources = [
    { title: t('Shipping methods'), ...useList(may('settings:read') && '/shipping-methods') },
    { title: t('Promotions'), ...useList(may('promotions:read') && '/promotions') },
    { title: t('Flash sales'), ...useList(may('promotions:read') && '/flash-sales') },
    { title: t('Customer levels'), ...useResource(may('settings:read') && '/config/levels') },
    { title: t('Tiers'), ...useResource(may('agents:read') && '/agents/tiers') },
  ];
  /** @type {Map<string, string>} */
  const headings = new Map();
  for (const { title, data } of sources)
    for (const one of data?.levels ?? data?.data ?? []) headings.set(one.tier ?? one.name, title);
  return { headings, error: sources.find(one => one.error)?.error };
}

/** @param {{ path: string, language: string, offered: string[] }} props */
function Editor({ path, language, offered }) {
  const stored = useResource(path);
  const { headings, error } = useOriginals();
  const originals = [...new Set([...headings.keys(), ...Object.keys(stored.data?.names ?? {})])];
  const editor = useTextsEditor(path, 'names', stored.data, originals);
  if (!stored.data || error) return html`<${UnloadedCard} error=${stored.error ?? error} rows=${6} />`;

  const headingOf = (/** @type {string} */ original) => headings.get(original) ?? t('Other names');
  return html`
    <${Card} label=${t('Language')}>
      <${Select}
        label=${t('Language')}
        help=${t('Buyers read these names in the shop and in messages. A name that you change needs a new translation.')}
        value=${language}
        options=${languageOptions(offered)}
        disabled=${editor.changed.length > 0}
        onInput=${(/** @type {string} */ lang) => setQuery({ lang })}
      />
    <//>
    ${[...new Set(originals.map(headingOf))].map(title => html`
      <${Card} flush key=${title} title=${title}>
        <fieldset class="bare" disabled=${!may('catalog:write')}>
          ${originals
            .filter(original => headingOf(original) === title)
            .map(original => html`
              <div class="card-part word-row" key=${original}>
                <${Text} ...${editor.field(nameOf(original), original)} lang=${language} placeholder=${original} />
              </div>
            `)}
        </fieldset>
      <//>
    `)}
    ${editor.view}
  `;
}
