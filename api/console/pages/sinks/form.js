// The dialog that creates or changes a sink.

import { send } from '../../lib/api.js';
import { split } from '../../../browser/lib/format.js';
import { t } from '../../../browser/lib/i18n.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { FormDialog } from '../../components/dialog-form.js';
import { Check, Parsed, Segments, Select, Text } from '../../../browser/components/fields.js';
import { Count, Group } from '../../components/inputs.js';
import { TypePicker, writerOver } from '../webhooks/form.js';
import { BucketFields, NEW_BUCKET, SecretField, VERBATIM } from './bucket.js';
import { serviceOf, services } from './status.js';

/** @typedef {import('../../../browser/types').Sink} Sink */
/** @typedef {import('../../components/form.js').Binder} Binder */

export const writeSink = writerOver('/sinks', ['name', 'types', 'nats', 'kafka', 's3', 'batch_seconds']);

const NEW_BROKER = { servers: [], tls: true, auth: 'NONE' };
const SASL = ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512'];

/** @param {string} auth */
const hasUser = auth => auth === 'PASSWORD' || SASL.includes(auth);

/** @param {{ field: Binder, at: string, isStored: boolean }} props */
function BrokerFields({ field, at, isStored }) {
  const [servers, auth] = [field(`${at}/servers`, t('Servers')), field(`${at}/auth`, t('Authentication'))];
  const faults = [...servers.value.keys()].map(row => field(`${at}/servers/${row}`, '').fault);
  /** @type {Record<string, string>} */
  const secrets = { PASSWORD: t('Password'), TOKEN: t('Token'), NKEY: t('.creds file or NKey seed'), JWT: t('JWT of a bearer') };
  const auths = at === 'nats' ? Object.entries(secrets) : SASL.map(name => [name, `SASL ${name}`]);
  return html`
    <${Parsed}
      ...${servers}
      ...${VERBATIM}
      show=${(/** @type {string[]} */ all) => all.join(', ')}
      read=${split}
      fault=${servers.fault ?? faults.find(Boolean)}
      placeholder=${at === 'nats' ? 'nats.example.com:4222' : 'kafka.example.com:9093'}
      help=${t('Host and port. Separate several with commas.')}
    />
    <${Check} ...${field(`${at}/tls`, t('Encrypt the connection (TLS)'))} />
    <div class="inputs halves">
      ${at === 'nats' ? html`
        <${Text}
          ...${field('nats/subject_prefix', t('Prefix of the subjects'))}
          ...${VERBATIM}
          help=${t('Create a stream for {subjects} first.', { subjects: `${field('nats/subject_prefix', '').value}.>` })}
        />
      ` : html`
        <${Text} ...${field('kafka/topic', t('Kafka topic'))} ...${VERBATIM} help=${t('It receives all events.')} />
      `}
      <${Select} ...${auth} options=${[['NONE', t('None')], ...auths]} />
      ${hasUser(auth.value) && html`<${Text} ...${field(`${at}/username`, t('User name'))} ...${VERBATIM} />`}
      ${auth.value !== 'NONE' && html`<${SecretField} ...${field('secret', secrets[auth.value] ?? t('Password'))} isStored=${isStored} />`}
    </div>
  `;
}

/** Returns a request that also removes what the chosen service does not use. @param {any} values */
function requestOf({ service, name, types, secret, batch_seconds, has_history, ...targets }) {
  const { auth, username } = targets[service];
  const own =
    service === 's3'
      ? { s3: targets.s3, batch_seconds }
      : { [service]: { ...targets[service], username: (hasUser(auth) && username) || null } };
  const from_index = has_history ? 1 : undefined;
  return {
    name,
    types,
    nats: null,
    kafka: null,
    s3: null,
    ...own,
    secret: auth === 'NONE' ? null : secret || undefined,
    from_index,
  };
}

/** `onConnect` is called if the sink has a new target or secret. @param {{ sink?: Sink, onConnect: (id: string) => void, onClose: () => void }} props */
export function SinkDialog({ sink, onConnect, onClose }) {
  // The page reads the sink again while the dialog is open.
  const [seen] = useState(sink);
  const initial = {
    name: seen?.name ?? '',
    types: seen?.types ?? ['*'],
    service: seen ? serviceOf(seen) : 'nats',
    nats: seen?.nats ?? { ...NEW_BROKER, subject_prefix: 'agora' },
    kafka: seen?.kafka ?? { ...NEW_BROKER, topic: 'agora' },
    s3: seen?.s3 ?? NEW_BUCKET,
    batch_seconds: seen?.batch_seconds ?? 60,
  };
  const isStored = !!seen && (seen.nats ?? seen.kafka)?.auth !== 'NONE';
  /** @param {any} values */
  const write = async values => {
    const saved = await (seen ? writeSink(seen, 'PATCH', requestOf(values)) : send('POST', '/sinks', requestOf(values)));
    const [before, after] = [seen, saved].map(one => JSON.stringify([one?.nats, one?.kafka, one?.s3]));
    if (values.secret || before !== after) onConnect(saved.id);
  };
  return html`
    <${FormDialog}
      size="l"
      title=${seen ? t('Edit sink') : t('New sink')}
      note=${seen ? t('Events that wait go to the new address.') : t('It receives the events that you may read.')}
      verb=${seen ? t('Save') : t('Create sink')}
      required=${['name']}
      ...${{ initial, write, onClose }}>
      ${(/** @type {Binder} */ field, /** @type {any} */ { service }) => html`
        <${Text} ...${field('name', t('Name'))} autofocus />
        <${Group} label=${t('Service')}>
          <div>
            <${Segments} ...${field('service', t('Service'))} options=${Object.entries(services())} />
          </div>
        <//>
        ${service === 's3' ? html`
          <${BucketFields} ...${{ field, isStored }} />
          <div class="inputs halves">
            <${Count} ...${field('batch_seconds', t('Seconds between files'))} help=${t('A full file is written sooner.')} />
          </div>
        ` : html`
          <${BrokerFields} key=${service} at=${service} ...${{ field, isStored }} />
        `}
        ${!seen && html`
          <${Check}
            ...${field('has_history', t('Send all earlier events too'))}
            help=${t('Otherwise it begins now. This cannot be changed later.')}
          />
        `}
        <${TypePicker} ...${field('types', t('Events'))} />
      `}
    <//>
  `;
}
