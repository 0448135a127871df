// The open shortfalls. Staff decide each on the page of its order.

import { useList } from '../lib/api.js';
import { t } from '../../browser/lib/i18n.js';
import { html } from '../../browser/lib/ui.js';
import { Card, Page, UnloadedCard } from '../components/page.js';
import { ShortfallList } from '../components/shortfalls.js';
import { Empty } from '../components/state.js';

export default function Shortfalls() {
  const call = { path: '/shortfalls', query: { status: 'OPEN' } };
  const { data: page, error } = useList(call.path, call.query);
  return html`
    <${Page}
      width="narrow"
      back=${['/', t('Today')]}
      title=${t('Possible losses')}
      note=${t('These orders keep a benefit that they no longer earn. Open each one to decide.')}
      call=${call}>
      ${page ? html`
        <${Card} flush label=${t('Possible losses')}>
          ${page.data.length ? html`<${ShortfallList} of=${page.data} />` : html`<${Empty} icon="circle-check" title=${t('Nothing to decide')} />`}
        <//>
      ` : html`
        <${UnloadedCard} error=${error} />
      `}
    <//>
  `;
}
