// The fields of a bucket, and the field of a secret that the shop stores but never shows.

import { t } from '../../../browser/lib/i18n.js';
import { html } from '../../../browser/lib/ui.js';
import { Select, Text } from '../../../browser/components/fields.js';

export const NEW_BUCKET = { endpoint: '', region: 'us-east-1', bucket: '', prefix: '', addressing: 'AUTO', key_id: '' };

/** Properties of a field that a browser must neither correct nor fill in. */
export const VERBATIM = { autocomplete: 'off', autocapitalize: 'none', spellcheck: false };

/** @param {{ bucket: string, prefix: string }} bucket */
export const bucketAddress = ({ bucket, prefix }) => `s3://${bucket}/${prefix}`;

/** @param {import('../../components/form.js').Bound & { isStored?: boolean }} props */
export const SecretField = ({ isStored, ...more }) => html`
  <${Text}
    type="password"
    autocomplete="new-password"
    help=${
      isStored ? t('Leave it empty to keep it. Another server needs it again.') : t('It is stored encrypted, and never shown.')
    }
    ...${more}
  />
`;

/**
 * The bucket whose fields begin with `at`, and its `secret`.
 * @param {{ field: import('../../components/form.js').Binder, isStored?: boolean, at?: string, keyHelp?: string }} props
 */
export const BucketFields = ({ field, isStored, at = 's3/', keyHelp = t('The key needs s3:PutObject.') }) => html`
  <${Text}
    ...${field(`${at}endpoint`, t('Endpoint'))}
    ...${VERBATIM}
    type="url"
    placeholder="https://s3.eu-west-1.amazonaws.com"
    help=${t('Of Amazon S3 or a compatible service, without the bucket.')}
  />
  <div class="inputs halves">
    <${Text} ...${field(`${at}bucket`, t('Bucket'))} ...${VERBATIM} />
    <${Text} ...${field(`${at}region`, t('Region of the bucket'))} ...${VERBATIM} />
    <${Text} ...${field(`${at}key_id`, t('Access key ID'))} ...${VERBATIM} help=${keyHelp} />
    <${SecretField} ...${field('secret', t('Secret access key'))} isStored=${isStored} />
    <${Text} ...${field(`${at}prefix`, t('Prefix of the files'))} ...${VERBATIM} placeholder="agora/" />
    <${Select}
      ...${field(`${at}addressing`, t('Place of the bucket’s name'))}
      options=${[
        ['AUTO', t('Automatic')],
        ['PATH', t('In the path')],
        ['HOST', t('In the host name')],
      ]}
    />
  </div>
`;
