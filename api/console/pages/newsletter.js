// The sign-up for the newsletter, its subscribers with their proofs, and their export.

import { send, useResource } from '../lib/api.js';
import { time } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { go, href } from '../../browser/lib/router.js';
import { may } from '../lib/session.js';
import { html, useState } from '../../browser/lib/ui.js';
import { Button } from '../components/actions.js';
import { Time, statusBadge } from '../../browser/components/basic.js';
import { Dialog } from '../../browser/components/dialog.js';
import { useWrite } from '../components/edit.js';
import { Export } from '../components/export.js';
import { Card, Page, Pairs } from '../components/page.js';
import { Banner, Empty, MailSetupLink, Reason } from '../components/state.js';
import { DataTable } from '../components/table.js';

/** @typedef {import('../../browser/types').Subscriber} Subscriber */

const SETTINGS = '/config/newsletter';

/** @param {Subscriber} one */
const badge = ({ status }) =>
  statusBadge({ SUBSCRIBED: [t('Subscribed'), 'good', 'full'], UNSUBSCRIBED: [t('Unsubscribed'), '', 'wait'] }, status);

/** @returns {import('../components/table.js').Column[]} */
const columns = () => [
  { id: 'email', label: t('E-mail'), cut: true, phone: 'title', cell: one => one.email },
  { id: 'status', label: t('Status'), phone: 'end', cell: badge },
  { id: 'since', label: t('Since'), phone: 'sub', cell: one => html`<${Time} at=${one.updated_at} />` },
];

function SignUp() {
  const { data, error } = useResource(SETTINGS);
  /** @type {import('../../browser/types').SetupStep[]} */
  const steps = useResource('/setup/checklist').data?.steps ?? [];
  const { busy, problem, run } = useWrite();
  if (!data) return html`<${Reason} of=${error} />`;

  const lacksMail = steps.some(step => ['MAIL_CHANNEL', 'PUBLIC_URL'].includes(step.code) && !step.is_done);
  const { enabled, version } = data;
  const toggle = () => run(() => send('PUT', SETTINGS, { enabled: !enabled }, { version }), t('Saved'));
  const button = html`
    <${Button} icon=${enabled ? 'pause' : 'play'} kind=${enabled ? undefined : 'main'} size="s" busy=${busy} onClick=${toggle}>
      ${enabled ? t('Turn off') : t('Turn on')}
    <//>
  `;
  return html`
    ${lacksMail && html`
      <${Banner} tone="warn" text=${t('The shop can’t send e-mail yet.')}>
        <${MailSetupLink} />
      <//>
    `}
    <${Card} title=${t('Sign-up form')} note=${enabled ? t('On') : t('Off')} end=${may('settings:write') && button}>
      <p class="dim">${t('Visitors sign up in the footer or the checkout, and confirm by e-mail.')}</p>
      <${Reason} of=${problem} />
    <//>
  `;
}

/** @param {{ of: Subscriber, onClose: () => void }} props */
function Details({ of, onClose }) {
  const { id, email, proof, customer_id } = of;
  const { busy, problem, run } = useWrite(onClose);
  const end = () => run(() => send('POST', `/subscribers/${id}/unsubscribe`, {}), t('Unsubscribed'));
  const addCustomer = () =>
    run(async () => go(`/customers/${(await send('POST', '/customers', { email, name: t('Subscriber') })).id}`));

  /** @param {string} at @param {string} from */
  const step = (at, from) => [time(at, { dateStyle: 'medium', timeStyle: 'medium' }), from].filter(Boolean).join(' · ');
  const pairs = [
    [t('Status'), badge(of)],
    proof && [t('Signed up'), step(proof.requested_at, proof.requested_from)],
    proof && [t('Confirmed'), step(proof.confirmed_at, proof.confirmed_from)],
    proof && [
      t('Text of the e-mail'),
      html`<p class="pre small" dir="auto">
        ${proof.wording}
      </p>`,
    ],
  ];
  const canWrite = may('customers:write');
  const footer = html`
    ${customer_id ? html`
      <a class="btn" href=${href(`/customers/${customer_id}`)}>
        ${t('Customer')}
      </a>
    ` : (
      canWrite &&
      proof && html`
        <${Button} icon="user-plus" onClick=${addCustomer}>
          ${t('Add as a customer')}
        <//>
      `
    )}
    ${canWrite && of.status === 'SUBSCRIBED' && html`
      <${Button} icon="ban" busy=${busy} onClick=${end}>
        ${t('Unsubscribe')}
      <//>
    `}
  `;
  return html`
    <${Dialog} title=${email} onClose=${onClose} footer=${footer}>
      <div class="stack">
        <${Pairs} of=${pairs} />
        <p class="small dim">${t('To export or erase this person’s data, use the customer’s page.')}</p>
        <${Reason} of=${problem} />
      </div>
    <//>
  `;
}

export default function Newsletter() {
  const [shown, show] = useState(/** @type {Subscriber | null} */ (null));
  return html`
    <${Page} title=${t('Newsletter')} width="narrow" call=${{ path: '/subscribers' }}>
      ${may('settings:read') && html`<${SignUp} />`}
      <${Card} title=${t('Addresses for your mailing service')}>
        <div class="stack">
          <p class="dim">
            ${t(
              'The export also has customers who agreed in their account or in your former shop. Export again before each mailing.',
            )}
          </p>
          <div class="line" data-wrap>
            <${Export} table="subscribers" label=${t('Export subscribers')} query=${() => ({ format: 'csv' })} />
            <${Export}
              table="subscribers"
              name="unsubscribed"
              label=${t('Export those who declined')}
              query=${() => ({ format: 'csv', declined: '1' })}
            />
          </div>
        </div>
      <//>
      <${DataTable}
        id="subscribers"
        path="/subscribers"
        label=${t('Subscribers')}
        columns=${columns()}
        search=${t('Whole e-mail address')}
        searchAs="email"
        count=${false}
        onOpen=${show}
        empty=${html`<${Empty} title=${t('Nobody has signed up yet')} />`}
      />
      ${shown && html`<${Details} of=${shown} onClose=${() => show(null)} />`}
    <//>
  `;
}
