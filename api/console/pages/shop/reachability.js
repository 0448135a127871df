// Whether buyers can connect to the shop.

import { useRefreshEvery, useResource } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { may } from '../../lib/session.js';
import { html } from '../../../browser/lib/ui.js';
import { Banner } from '../../components/state.js';

const COMMAND = 'sudo agora service install --domain shop.example';
const TONES = { LOCAL: undefined, REACHABLE: 'good', UNCONFIRMED: undefined, UNREACHABLE: 'bad' };
/** Interval at which a fault is checked again, in ms. */
const POLL_MS = 15_000;

export default function Reachability() {
  /** @type {import('../../../browser/types').Reachability | undefined} */
  const found = useResource(may('cluster:read') && '/cluster/reachability').data;
  useRefreshEvery(!!found?.problems.length && POLL_MS);
  if (!found) return null;

  const { status, reason, problems } = found;
  const url = found.url ?? '';
  const text = {
    NO_ADDRESS: t('The shop has no public address for buyers yet. On its host, run:'),
    NONE: t('Buyers can reach {url}.', { url }),
    NOT_CHECKED: t('The shop cannot test {url} itself. To confirm that buyers reach it, open the console there from another network.', { url }),
    ONLY_INSIDE: t('{url} works on the shop’s own host. To rule out a firewall, open the console there from another network.', { url }),
    NO_RESPONSE: t('Buyers may not reach {url}: an address of this name does not respond. Check the DNS records and the firewall.', { url }),
    NO_CERTIFICATE: t('Buyers cannot reach {url}: it has no valid certificate.', { url }),
    NO_RECORD: t('Buyers cannot reach {url}: the name has no DNS record.', { url }),
    OTHER_SERVER: t('Buyers of {url} can land on another server. Correct the DNS records.', { url }),
    BAD_CERTIFICATE: t('Buyers of {url} can get a certificate that browsers refuse. Check the DNS records.', { url }),
  }[reason];
  const tone = reason === 'NO_RESPONSE' ? 'warn' : TONES[status];
  return html`<${Banner} tone=${tone} text=${text} detail=${status === 'LOCAL' ? COMMAND : problems.join('\n')} />`;
}
