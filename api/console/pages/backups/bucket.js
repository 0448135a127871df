// The bucket of the backups, and the dialog that connects one or replaces its key.

import { send, useRefreshEvery } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { session } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { FormDialog } from '../../components/dialog-form.js';
import { Card, Pairs } from '../../components/page.js';
import { Banner } from '../../components/state.js';
import { BucketFields, NEW_BUCKET, bucketAddress } from '../sinks/bucket.js';

/** @typedef {import('../../../browser/types').BackupStatus} Status */

const POLL_MS = 3_000;

/** @param {{ status: Status }} props */
export function BucketCard({ status }) {
  const [editing, setEditing] = useState(false);
  const { bucket } = status;
  const mayConnect = session.value?.staff.role === 'OWNER';
  // A node of release 0.8 does not name its bucket.
  if (status.is_copy || bucket === undefined) return null;

  return html`
    <${Card}
      title=${t('Bucket')}
      end=${
        mayConnect && html`
          <button type="button" class="btn" data-size="s" onClick=${() => setEditing(true)}>
            ${bucket ? t('Change bucket or key') : t('Connect a bucket')}
          </button>
        `
      }>
      <div class="stack">
        ${bucket ? html`
          <${Pairs}
            of=${[
              [t('Bucket'), bucketAddress(bucket)],
              [t('Endpoint'), bucket.endpoint || '–'],
              [t('Access key ID'), bucket.key_id || '–'],
            ]}
          />
        ` : html`
          <p class="small dim">${t('With a bucket at another site, the shop survives the loss of its servers.')}</p>
        `}
        ${!mayConnect && html`<p class="small dim">${t('Only an owner can connect a bucket.')}</p>`}
        ${bucket && (status.is_moving || !status.archived_at) && html`<${Progress} status=${status} />`}
      </div>
      ${editing && html`<${BucketDialog} bucket=${bucket} onClose=${() => setEditing(false)} />`}
    <//>
  `;
}

/** @param {{ status: Status }} props */
function Progress({ status }) {
  useRefreshEvery(POLL_MS);
  const text = status.archived_at ? t('Not all earlier backups are copied yet.') : t('The bucket has no complete backup yet.');
  return html`<${Banner} tone="warn" text=${text} detail=${status.is_moving && t('Keep the former store until this notice disappears.')} />`;
}

/** Providers print their endpoints without a scheme. @param {{ endpoint: string }} values */
function connect(values) {
  const endpoint = values.endpoint.includes('://') ? values.endpoint : `https://${values.endpoint.trim()}`;
  return send('PUT', '/cluster/backup-bucket', { ...values, endpoint }, { retries: 0 });
}

/** @param {{ bucket: Status['bucket'], onClose: () => void }} props */
const BucketDialog = ({ bucket, onClose }) => html`
  <${FormDialog}
    title=${bucket ? t('Change bucket or key') : t('Connect a bucket')}
    note=${t('Earlier backups are copied to a new bucket. Save a new recovery file afterwards.')}
    verb=${t('Test and save')}
    initial=${{ ...(bucket ?? NEW_BUCKET), secret: '' }}
    required=${['endpoint', 'bucket', 'key_id', 'secret']}
    write=${connect}
    onClose=${onClose}>
    ${(/** @type {import('../../components/form.js').Binder} */ field) => html`
      <${BucketFields} field=${field} at="" keyHelp=${t('The key must get, put, list and delete objects.')} />
    `}
  <//>
`;
