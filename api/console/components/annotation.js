// The external id and the metadata that programs have stored on an object.

import { send } from '../lib/api.js';
import { t } from '../../browser/lib/i18n.js';
import { html, useState } from '../../browser/lib/ui.js';
import { FormDialog } from './dialog-form.js';
import { Text } from '../../browser/components/fields.js';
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

/**
 * Changes the external id and one key of the metadata, so that it overwrites nothing else that a program has stored.
 * @param {{ of: { external_id?: string }, path: string, onClose: () => void }} props
 */
export function AnnotationDialog({ of, path, onClose }) {
  const [initial] = useState({ external_id: of.external_id ?? '' });
  /** @param {Record<string, string>} values */
  const write = ({ external_id, name, value }) =>
    send('PATCH', `${path}/annotation`, {
      external_id: name && external_id === initial.external_id ? undefined : external_id || null,
      metadata: name ? { [name]: value || null } : undefined,
    });
  return html`
    <${FormDialog} title=${t('Data of other systems')} ...${{ initial, write, onClose }}>
      ${(/** @type {import('./form.js').Binder} */ field) => html`
        <${Text} autofocus ...${field('external_id', t('External ID'))} />
        <${Text} ...${field('name', t('Name of a further field'))} />
        <${Text} ...${field('value', t('Its value'))} help=${t('An empty value removes the field.')} />
      `}
    <//>
  `;
}
