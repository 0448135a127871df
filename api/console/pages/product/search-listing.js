// The title and the text under which search engines list a product.

import { t } from '../../../browser/lib/i18n.js';
import { html } from '../../../browser/lib/ui.js';
import { Text } from '../../../browser/components/fields.js';
import { Card } from '../../components/page.js';

/** @param {{ editor: import('../../components/declared.js').Editor }} props */
export const SearchListing = ({ editor: { values, field } }) => html`
  <${Card} title=${t('Search engines')}>
    <div class="stack">
      <${Text} ...${field('seo_title', t('Title in search results'))} placeholder=${values.title} />
      <${Text}
        lines=${2}
        ...${field('seo_description', t('Text in search results'))}
        help=${t('About 160 characters are shown. Without a text, the beginning of the description is used.')}
      />
    </div>
  <//>
`;
