// The products and categories whose translation is missing or outdated.

import { t } from '../../../browser/lib/i18n.js';
import { href, route, setQuery } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html } from '../../../browser/lib/ui.js';
import { Segments, Select } from '../../../browser/components/fields.js';
import { UnloadedCard, Card } from '../../components/page.js';
import { Empty } from '../../components/state.js';
import { DataTable } from '../../components/table.js';
import { languageOptions, translationBadge, useShopLanguages } from '../../components/translations.js';
import { WordsPage } from './words-frame.js';

/** @typedef {import('../../../browser/types').TranslationState} Row */

export default function Translations() {
  const { shop, error, further } = useShopLanguages();
  if (!shop)
    return html`
      <${WordsPage}>
        <${UnloadedCard} error=${error} />
      <//>
    `;
  if (!further.length)
    return html`
      <${WordsPage}>
        <${Card}>
          <${Empty}
            icon="globe"
            title=${t('The shop has one language')}
            action=${
              may('settings:read') && html`
                <a class="btn" href=${href('/settings')}>
                  ${t('Add a language')}
                </a>
              `
            }
          />
        <//>
      <//>
    `;
  const { lang, object = 'product', show = 'open' } = route.value.query;
  const language = further.find(code => code === lang) ?? further[0];
  const path = `/translations/${language}`;
  const choose = (/** @type {string} */ name) => (/** @type {string} */ value) =>
    setQuery({ [name]: value, cursor: undefined, from: undefined });
  return html`
    <${WordsPage} call=${{ path }}>
      <div class="line" data-wrap data-gap="l">
        <${Select} unseen label=${t('Language')} value=${language} options=${languageOptions(further)} onInput=${choose('lang')} />
        <${Segments}
          label=${t('Type')}
          value=${object}
          options=${[
            ['product', t('Products')],
            ['category', t('Categories')],
          ]}
          onInput=${choose('object')}
        />
        <${Segments}
          label=${t('Status')}
          value=${show}
          options=${[
            ['open', t('To translate')],
            ['all', t('All')],
          ]}
          onInput=${choose('show')}
        />
      </div>
      <${DataTable}
        id="translations"
        label=${object === 'category' ? t('Categories') : t('Products')}
        path=${path}
        fixed=${{ object, status: show === 'open' ? 'MISSING,OUTDATED,INCOMPLETE' : undefined }}
        count=${false}
        rowKey="object_id"
        link=${(/** @type {Row} */ row) => href(`/shop/translations/${row.object_id}/${language}`)}
        columns=${[
          { id: 'name', label: t('Name'), cut: true, width: '45%', phone: 'title', cell: (/** @type {Row} */ row) => row.name },
          {
            id: 'translated',
            label: t('Translation'),
            cut: true,
            width: '45%',
            phone: 'sub',
            cell: (/** @type {Row} */ row) => row.translated_name,
          },
          {
            id: 'status',
            label: t('Status'),
            tight: true,
            phone: 'end',
            cell: (/** @type {Row} */ row) => translationBadge(row.status),
          },
        ]}
        empty=${html`<${Empty} icon="circle-check" title=${t('Nothing to translate here')} />`}
      />
    <//>
  `;
}
