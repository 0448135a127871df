// The target and the state of a sink, in words.

import { ago, now } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { html } from '../../../browser/lib/ui.js';
import { statusBadge, Time } from '../../../browser/components/basic.js';
import { faultOf } from '../webhooks/status.js';
import { bucketAddress } from './bucket.js';

/** @typedef {import('../../../browser/types').Sink} Sink */

/** The services, by the field that describes them. @returns {Record<string, string>} */
export const services = () => ({ nats: 'NATS JetStream', kafka: 'Kafka', s3: t('Object store') });

/** @param {Sink} sink */
export const serviceOf = ({ nats, kafka }) => (nats ? 'nats' : kafka ? 'kafka' : 's3');

/** @param {Sink} sink */
export const addressOf = ({ nats, kafka, s3 }) => (s3 ? bucketAddress(s3) : (nats ?? kafka)?.servers.join(', '));

/** @param {Sink} sink */
export const isFailing = ({ status, failing_since: since, progress }) =>
  status === 'ACTIVE' && (!!since || progress?.state === 'RETRYING');

/** @param {Sink} sink */
export const sinkBadge = sink =>
  statusBadge(
    {
      ACTIVE: isFailing(sink) ? [t('Failing'), 'warn', 'alert'] : [t('Enabled'), 'good', 'full'],
      PAUSED: [t('Paused'), '', 'stop'],
      DISABLED: [t('Disabled'), 'bad', 'stop'],
    },
    sink.status,
  );

/** @param {Sink} sink */
export const lagText = ({ progress }) =>
  progress?.lag_entries ? t('Oldest waiting event: {age}', { age: ago(now.value - progress.lag_ms) }) : t('Up to date');

/** Says why the shop has stopped sending, and what to do. @param {string | null} [reason] */
export const stoppedText = reason =>
  reason === 'SECRET_UNREADABLE'
    ? t('The nodes can no longer read its secret. Enter it again under “Edit”.')
    : faultOf({ disabled_reason: reason });

/** @param {any} value @param {any} note */
export const noted = (value, note) => html`
  ${value}
  <div class="tiny faint">${note}</div>
`;

/** Says what kind of failure a broker or a bucket has, and what to do. @param {string | null} [code] */
export const failureText = code =>
  /** @type {Record<string, string>} */ ({
    BAD_ADDRESS: t('The address is unknown, or the shop may not connect to it.'),
    UNREACHABLE: t('The server does not respond as expected. Check that it runs, its address and the firewall.'),
    UNTRUSTED: t('No trusted TLS connection is possible. Check the TLS setting and the certificate.'),
    DENIED: t('Access is denied. Check the credentials and their permissions.'),
    MISSING: t('The stream, topic or bucket does not exist. Create it, or correct its name.'),
    REJECTED: t('The server rejects the data. Check its limits and settings.'),
    STOPPED: t('The shop has stopped sending. Resume, or enter the secret again.'),
    INTERNAL: t('The shop cannot prepare the data at the moment.'),
  })[code ?? ''];

/** @typedef {{ last_error: string | null, last_error_code?: string | null, last_error_at: string | null }} LastError */

/** The kind of the last error, and below it the words of the node and of the target. @param {LastError} [progress] */
export const errorText = progress => [failureText(progress?.last_error_code), progress?.last_error].filter(Boolean).join('\n');

/** @param {LastError} progress @param {boolean} isInBanner */
export const lastErrorPair = (progress, isInBanner) => [
  t('Last error'),
  progress.last_error_at
    ? noted(html`<${Time} at=${progress.last_error_at} />`, !isInBanner && html`<span class="pre">${errorText(progress)}</span>`)
    : '–',
];
