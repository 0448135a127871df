// The frame of the pages of invoices, and the way out when a restore has stopped them.

import { send, useResource } from '../../lib/api.js';
import { home } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { href } from '../../../browser/lib/router.js';
import { may, maySeeInvoiceCounter, session } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Icon } from '../../../browser/components/basic.js';
import { FormDialog } from '../../components/dialog-form.js';
import { Check, Text } from '../../../browser/components/fields.js';
import { Rows } from '../../components/inputs.js';
import { Page, Tabs } from '../../components/page.js';
import { Banner } from '../../components/state.js';

/** @returns {import('../../../browser/types').InvoiceSettings | undefined} */
export const useInvoiceSettings = () => useResource(may('settings:read') && '/config/invoices').data;

/** @returns {import('../../../browser/types').InvoiceCounter | undefined} */
export const useInvoiceCounter = () => useResource(maySeeInvoiceCounter() && '/invoices/counter').data;

/** @param {{ path: string, actions?: any, children: any }} props `path` is that of the API. */
export function InvoicesPage({ path, actions, children }) {
  const hasFapiao = useInvoiceSettings()?.collects_fapiao || home.value === 'CNY' || path !== '/invoices';
  const tabs = [
    ['/invoices', t('Invoices and credit notes')],
    ['/invoices/fapiao', t('Fapiao requests')],
  ];
  return html`
    <${Page}
      title=${t('Invoices')}
      call=${{ path }}
      actions=${
        html`
          ${actions}
          ${may('settings:read') && html`
            <a class="btn" href=${href('/settings/invoices')}>
              <${Icon} name="settings" size="s" />
              ${t('Settings')}
            </a>
          `}
        `
      }>
      <${HeldNotice} />
      ${hasFapiao && may('orders:read') && may('payments:read') && html`<${Tabs} label=${t('Invoices')} of=${tabs} />`}
      ${children}
    <//>
  `;
}

export function HeldNotice() {
  const counter = useInvoiceCounter();
  const [isAsking, ask] = useState(false);
  if (!counter?.is_held) return null;
  return html`
    <${Banner}
      tone="bad"
      text=${t('Invoices are stopped after a restore')}
      detail=${t('The backup may lack numbers that buyers already have. An owner has to enter the last ones.')}>
      ${session.value?.staff.role === 'OWNER' && html`
        <button type="button" onClick=${() => ask(true)}>
          ${t('Resume invoices')}
        </button>
      `}
    <//>
    ${isAsking && html`<${ResumeDialog} counter=${counter} onClose=${() => ask(false)} />`}
  `;
}

/** @param {{ counter: import('../../../browser/types').InvoiceCounter, onClose: () => void }} props */
const ResumeDialog = ({ counter, onClose }) => html`
  <${FormDialog}
    title=${t('Resume invoices')}
    note=${t('These are the last numbers in the backup. Replace them with the last ones that were really issued.')}
    verb=${t('Resume invoices')}
    done=${t('Invoices resumed')}
    initial=${{ last_numbers: counter.last_numbers }}
    required=${['compared']}
    write=${(/** @type {{ last_numbers: string[] }} */ { last_numbers }) =>
      send('POST', '/invoices/counter/resume', { last_numbers })
    }
    onClose=${onClose}>
    ${(/** @type {import('../../components/form.js').Binder} */ field) => html`
      <${Rows} ...${field('last_numbers', t('Last number of each series'))} blank="" add=${t('Add a series')}>
        ${(/** @type {number} */ at) => html`
          <${Text}
            unseen
            placeholder=${counter.next_credit_note_number}
            ...${field(`last_numbers/${at}`, t('Last number {n}', { n: at + 1 }))}
          />
        `}
      <//>
      <${Check}
        ...${field('compared', t('I have looked for later invoices and credit notes, such as in the accountant’s files'))}
        help=${t('Keep your copies of them. Their orders can get a second invoice, and your books must then cancel the first.')}
      />
    `}
  <//>
`;
