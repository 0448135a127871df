import { t } from '../../browser/lib/i18n.js';
import { html } from '../../browser/lib/ui.js';
import { Card, Page } from '../components/page.js';
import { Empty } from '../components/state.js';

export default function Missing() {
  return html`
    <${Page} title=${t('Page not found')}>
      <${Card}>
        <${Empty} icon="search" title=${t('Nothing found at this address')}>
          ${t('Use the navigation, or search with Ctrl K.')}
        <//>
      <//>
    <//>
  `;
}
