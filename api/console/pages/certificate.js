// The public certificate that the cluster orders by ACME.

import { useRefreshEvery, useResource } from '../lib/api.js';
import { time } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { html } from '../../browser/lib/ui.js';
import { ActionButtons } from '../components/actions.js';
import { Card, Page, Pairs, UnloadedCard } from '../components/page.js';
import { Banner } from '../components/state.js';
import Reachability from './shop/reachability.js';

const PATH = '/cluster/certificate';
/** Interval at which an open order is read, in ms. */
const POLL_MS = 1_000;

export default function CertificatePage() {
  const { data, error } = useResource(PATH);
  useRefreshEvery(data?.status === 'ORDERING' && POLL_MS);
  if (!data)
    return html`
      <${Page} width="narrow" title=${t('Certificate')}>
        <${UnloadedCard} error=${error} />
      <//>
    `;
  const {
    status,
    issued,
    next_attempt_at: next,
    renewable_at: renewable,
    last_error: reason,
  } = /** @type {import('../../browser/types').PublicCertificate} */ (data);
  const [tone, text] = {
    OFF: [undefined, t('The shop orders no certificate. To turn this on, start it with --domain, or set acme.domains with agora config set.')],
    ORDERING: [undefined, t('A certificate is being ordered.')],
    VALID: ['good', t('The certificate is valid, and is renewed automatically.')],
    FAILING: ['bad', t('The certificate could not be ordered. Check that port 80 of each name leads to the shop.')],
  }[status];
  const renew = {
    path: 'renew',
    when: !renewable && (status === 'VALID' || status === 'FAILING'),
    main: true,
    icon: 'shield-check',
    label: t('Renew now'),
    note: t('Authorities limit how often you can order. The present certificate stays in use until the new one arrives.'),
    done: t('A certificate is being ordered.'),
  };
  const facts = [
    issued && [t('Host names'), issued.terms.domains.join(', ')],
    issued && [t('Certificate authority'), new URL(issued.terms.directory).hostname],
    issued && [t('Valid until'), time(issued.expires_at)],
    next && [t('Next renewal'), time(next)],
    renewable && [t('Manual renewal from'), time(renewable)],
  ];
  return html`
    <${Page}
      width="narrow"
      title=${t('Certificate')}
      call=${{ path: PATH }}
      actions=${html`<${ActionButtons} of=${[renew]} path=${PATH} needs="cluster:write" />`}>
      <${Reachability} />
      <${Banner} tone=${tone} text=${text} detail=${reason} />
      ${next && html`
        <${Card} title=${t('Details')}>
          <${Pairs} end of=${facts} />
        <//>
      `}
    <//>
  `;
}
