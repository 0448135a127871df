// The frame of the storefront's words, translations and languages.

import { t } from '../../lib/i18n.js';
import { html } from '../../lib/ui.js';
import { Page, Tabs } from '../../components/page.js';

const tabs = () => [
  ['/shop/words', t('Buttons and labels')],
  ['/shop/translations', t('Translations')],
  ['/shop/words/languages', t('Languages')],
];

/** @param {Omit<Parameters<typeof Page>[0], 'title'>} props */
export const WordsPage = ({ children, ...more }) => html`
  <${Page} editNeeds="catalog:write" width="narrow" title=${t('Words')} ...${more}>
    <${Tabs} of=${tabs()} label=${t('Words')} />
    ${children}
  <//>
`;
