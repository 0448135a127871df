// The external id and the metadata that programs have stored on an object.

import { t } from '../lib/i18n.js';
import { html } from '../lib/ui.js';
import { Card, Pairs } from './page.js';

/** @param {{ of?: { external_id?: string | null, metadata?: Record<string, string> } }} props */
export function Annotation({ of }) {
  const pairs = Object.entries(of?.metadata ?? {});
  if (of?.external_id) pairs.unshift([t('External ID'), of.external_id]);
  if (pairs.length === 0) return null;
  return html`
    <${Card} title=${t('Data of other systems')}>
      <div class="annotation">
        <${Pairs} of=${pairs} />
      </div>
    <//>
  `;
}
