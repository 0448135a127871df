// Uploads a provider's statement of a day, and explains why a file was rejected.

import { sendFile } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { DropFile } from '../../components/drop-file.js';
import { useWrite } from '../../components/edit.js';
import { Optional } from '../../components/inputs.js';
import { Card } from '../../components/page.js';
import { Banner, Reason } from '../../components/state.js';

/** @returns {Record<string, string>} */
const expected = () => ({
  wechat: t('The trade bill with all transactions, as CSV or gzip.'),
  alipay: t('The trade bill, as the ZIP file that Alipay provides.'),
  stripe: t('The itemized report of balance changes, as CSV.'),
  unionpay: t('The daily ZIP file of UnionPay, or the file with ZM in its name.'),
  paypal: t(
    'The activity download in English or German, as CSV. Include the field “Transaction Event Code” and the days before and after.',
  ),
});

/** @returns {Record<string, string>} */
const faults = () => ({
  WRONG_FILE: t('This is not a statement of this provider.'),
  WRONG_DAY: t('This statement is for another day.'),
  WRONG_ACCOUNT: t('This statement belongs to another merchant account.'),
  INCOMPLETE: t('This file is incomplete. Download it again.'),
  DAMAGED: t('This file is damaged. Download it again, and don’t save it with a spreadsheet program.'),
  TOO_LARGE: t('This file is too large.'),
  TIME_ZONE_REQUIRED: t('Choose the time zone in which this report was exported.'),
});

/** @param {{ path: string, provider: string }} props */
export function Upload({ path, provider }) {
  const [latest, setLatest] = useState(/** @type {{ file: File, time_zone?: string } | null} */ (null));
  const { busy, problem, run } = useWrite(() => setLatest(null));
  /** @param {File} file @param {string} [time_zone] */
  const upload = (file, time_zone) => {
    setLatest({ file, time_zone });
    run(() => sendFile(`${path}/file`, { time_zone }, file), t('Statement compared'));
  };
  const { code, message } = problem?.body?.errors?.[0] ?? {};
  return html`
    <${Card} title=${t('Upload the statement')}>
      <div class="stack">
        <${DropFile} accept=".csv,.txt,.json,.zip,.gz" hint=${expected()[provider]} busy=${busy} onPick=${upload} />
        ${faults()[code] ? html`<${Banner} tone="bad" text=${faults()[code]} detail=${message} />` : html`<${Reason} of=${problem} />`}
        ${latest && (code === 'TIME_ZONE_REQUIRED' || latest.time_zone) && html`
          <${Optional}
            label=${t('Time zone')}
            none=${t('Choose a time zone')}
            value=${latest.time_zone}
            options=${[...new Set(['UTC', ...Intl.supportedValuesOf('timeZone')])].map(name => [name, name])}
            onInput=${(/** @type {string | null} */ name) => name && upload(latest.file, name)}
          />
        `}
      </div>
    <//>
  `;
}
