// Buyers' reviews: staff read, publish, reject and answer them.

import { send, useResource } from '../lib/api.js';
import { t } from '../../browser/lib/i18n.js';
import { href, route } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html, useState } from '../../browser/lib/ui.js';
import { Button } from '../components/actions.js';
import { useWrite } from '../components/edit.js';
import { Export } from '../components/export.js';
import { Page } from '../components/page.js';
import { Banner, Empty, Reason } from '../components/state.js';
import { DataTable } from '../components/table.js';
import { ReviewEntry, publish } from './reviews/entry.js';
import { RequestOffer, SETTINGS, SettingsDialog } from './reviews/settings.js';

/** @typedef {import('../../browser/types').Review} Review */

export default function Reviews() {
  const { data: settings } = useResource(may('settings:read') && SETTINGS);
  const [isSetting, setSetting] = useState(false);
  const { busy, problem, run } = useWrite();
  const maySet = settings && may('settings:write');
  const turnOn = () =>
    run(() => send('PUT', SETTINGS, { ...settings, enabled: true }, { version: settings.version }), t('Saved'));

  /** @param {Review[]} rows @param {() => void} clear */
  const bulk = (rows, clear) => {
    const publishAll = async () => {
      for (const one of rows.filter(row => row.status !== 'PUBLISHED')) await publish(one);
      clear();
    };
    return html`
      <${Button} icon="check" size="s" busy=${busy} onClick=${() => run(publishAll, t('Published'))}>
        ${t('Publish')}
      <//>
    `;
  };
  const actions = html`
    <${Export} table="reviews" />
    ${may('catalog:write') && html`
      <a class="btn" href=${href('/import', { kind: 'REVIEWS' })}>
        ${t('Import')}
      </a>
    `}
    ${maySet && html`
      <${Button} icon="settings" onClick=${() => setSetting(true)}>
        ${t('Settings')}
      <//>
    `}
  `;
  const empty = html`
    <${Empty} icon="star" title=${t('No reviews yet')}>
      ${t('Buyers rate products on the page of a shipped order. You can also import your earlier reviews.')}
    <//>
  `;

  return html`
    <${Page} title=${t('Reviews')} call=${{ path: '/reviews', query: route.value.query }} actions=${actions}>
      ${settings?.enabled === false && html`
        <${Banner} tone="warn" text=${t('Reviews are off: buyers neither see nor write any.')}>
          ${maySet && html`
            <button type="button" disabled=${busy} onClick=${turnOn}>
              ${t('Turn on')}
            </button>
          `}
        <//>
      `}
      ${settings?.enabled && html`<${RequestOffer} />`}
      <${Reason} of=${problem} />
      <${DataTable}
        id="reviews"
        label=${t('Reviews')}
        path="/reviews"
        count=${false}
        views=${[
          { label: t('All'), query: {} },
          { label: t('To moderate'), query: { status: 'PENDING' } },
          { label: t('Published'), query: { status: 'PUBLISHED' } },
          { label: t('Rejected'), query: { status: 'REJECTED' } },
        ]}
        filters=${[
          {
            id: 'rating',
            label: t('Stars'),
            type: 'one',
            options: [5, 4, 3, 2, 1].map(n => [String(n), t('{n} star|{n} stars', { n })]),
          },
          { id: 'product_id', label: t('Product'), type: 'exact' },
        ]}
        columns=${[
          { id: 'review', label: t('Reviews'), phone: 'title', cell: (/** @type {Review} */ one) => html`<${ReviewEntry} of=${one} />` },
        ]}
        actions=${may('catalog:write') ? bulk : undefined}
        empty=${empty}
      />
      ${isSetting && html`<${SettingsDialog} of=${settings} onClose=${() => setSetting(false)} />`}
    <//>
  `;
}
