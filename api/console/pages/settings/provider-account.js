// The dialog for the keys of an account at a provider. Secrets are only ever sent: the API never returns them.

import { send, useResource } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { html, useRef } from '../../../browser/lib/ui.js';
import { FormDialog } from '../../components/dialog-form.js';
import { Check, Select, Text } from '../../../browser/components/fields.js';

/** @typedef {import('../../../browser/types').ProviderAccount} Account */
/** @typedef {Record<'provider' | 'path' | 'name' | 'help' | 'urlHelp' | 'statusHelp', string>} Service */
/**
 * @typedef {{ name: string, label: string, help?: string, pem?: boolean, secret?: boolean, removable?: boolean, flag?: boolean, lines?: number,
 *   isShown?: (keys: Record<string, string>) => boolean }} Key
 *   `removable`: a secret that the account works without.
 */

/** Maximum number of bytes that are read of a key file. */
const FILE_BYTES_MAX = 65_536;

/** @returns {Key[]} */
const waybillKeys = () => [
  { name: 'customer', label: 'customer', help: t('From your account at Kuaidi100, like key and secret.') },
  { name: 'key', label: 'key', secret: true },
  { name: 'secret', label: 'secret', secret: true },
];

/** The keys that a payment account and a mini program both have. @returns {Key[]} */
export const alipayKeys = () => [
  { name: 'app_private_key', label: t('App private key'), help: 'RSA2', pem: true, secret: true },
  {
    name: 'alipay_public_key',
    label: t('Alipay’s public key'),
    help: t('Not the public key of your app. In certificate mode: alipayCertPublicKey_RSA2.crt'),
    pem: true,
  },
  { name: 'app_certificate', label: t('App certificate'), help: 'appCertPublicKey.crt', pem: true, isShown: hasCertificates },
  {
    name: 'alipay_root_certificate',
    label: t('Alipay’s root certificate'),
    help: 'alipayRootCert.crt',
    pem: true,
    isShown: hasCertificates,
  },
];

/** @param {Record<string, string>} keys */
const hasCertificates = keys =>
  /CERTIFICATE/.test(keys.alipay_public_key) || !!keys.app_certificate || !!keys.alipay_root_certificate;

/** @param {Key[]} keys @param {Record<string, string>} values */
export const shownKeys = (keys, values) => keys.filter(key => key.isShown?.(values) ?? true);

/** @returns {Record<string, Key[]>} */
const keysByProvider = () => ({
  wechat: [
    { name: 'app_id', label: 'AppID' },
    { name: 'merchant_id', label: t('Merchant ID') },
    { name: 'merchant_certificate', label: t('Merchant certificate'), help: 'apiclient_cert.pem', pem: true },
    { name: 'merchant_private_key', label: t('Merchant private key'), help: 'apiclient_key.pem', pem: true, secret: true },
    { name: 'api_v3_key', label: t('APIv3 key'), secret: true },
    { name: 'public_key_id', label: t('ID of WeChat Pay’s public key'), help: 'PUB_KEY_ID_…' },
    { name: 'public_key', label: t('WeChat Pay’s public key'), help: 'pub_key.pem', pem: true },
    {
      name: 'platform_certificates',
      label: t('Platform certificates'),
      help: t('Optional. The shop downloads them automatically.'),
      pem: true,
    },
  ],
  alipay: [
    { name: 'app_id', label: 'AppID' },
    { name: 'seller_id', label: t('Seller ID (PID)'), help: '2088…' },
    ...alipayKeys(),
  ],
  stripe: [
    { name: 'publishable_key', label: t('Publishable key'), help: 'pk_…' },
    { name: 'secret_key', label: t('Secret key'), help: 'sk_…', secret: true },
    {
      name: 'webhook_secret',
      label: t('Webhook secret'),
      help: t('Create an endpoint at Stripe first. You get its final address after saving.'),
      secret: true,
    },
    {
      name: 'previous_webhook_secret',
      label: t('Previous webhook secret'),
      help: t('Only while you replace the secret.'),
      secret: true,
      removable: true,
    },
  ],
  paypal: [
    {
      name: 'client_id',
      label: t('Client ID'),
      help: t('Create a live app at developer.paypal.com, with Transaction search and Customer disputes.'),
    },
    { name: 'client_secret', label: t('Secret key'), secret: true },
    { name: 'sandbox', label: t('Sandbox keys, which move no money'), flag: true },
  ],
  unionpay: [
    { name: 'merchant_id', label: t('Merchant ID') },
    { name: 'ca_certificates', label: t('UnionPay’s intermediate certificate'), help: 'acp_prod_middle.cer', pem: true },
    {
      name: 'merchant_certificate',
      label: t('Merchant certificate'),
      help: t('From your .pfx file. The manual shows how.'),
      pem: true,
    },
    { name: 'merchant_private_key', label: t('Merchant private key'), pem: true, secret: true },
  ],
  jd: [
    ...waybillKeys(),
    { name: 'partner_id', label: 'partnerId', help: t('Your customer code at JD Logistics.') },
    { name: 'partner_key', label: 'partnerKey', help: t('Only if your contract needs it.'), secret: true, removable: true },
    { name: 'partner_secret', label: 'partnerSecret', help: t('Only if your contract needs it.'), secret: true, removable: true },
    { name: 'label_template', label: t('Label template'), help: t('Its ID at Kuaidi100.') },
    { name: 'express_type', label: 'expType', help: t('The product of your contract, as Kuaidi100 names it.') },
  ],
  cainiao: [
    ...waybillKeys(),
    { name: 'partner_id', label: 'partnerId', help: t('You get it and partnerKey when you authorise Cainiao at Kuaidi100.') },
    { name: 'partner_key', label: 'partnerKey', secret: true },
    {
      name: 'carriers',
      label: t('Carriers and label templates'),
      help: t('One on each line, such as “ZTO 60f6c17c…”. If it has several branches, add “name,number” of yours.'),
      lines: 3,
    },
  ],
  sf: [
    { name: 'partner_id', label: t('Partner ID') },
    { name: 'check_word', label: t('Check word'), secret: true },
    {
      name: 'monthly_card',
      label: t('Monthly account number'),
      help: t('Optional. Cash on delivery needs it.'),
      secret: true,
      removable: true,
    },
    { name: 'express_type', label: t('Express product number'), help: t('Leave it empty for Standard Express.') },
    { name: 'label_template', label: t('Label template'), help: t('Leave it empty for 100 × 150 mm.') },
  ],
  kuaidi100: [
    { name: 'customer', label: 'customer' },
    { name: 'key', label: 'key', secret: true },
  ],
});

/** @param {{ service: Service, old?: Account, onSaved: (account: Account) => void, onClose: () => void }} props */
export function EditAccount({ service, old, onSaved, onClose }) {
  const { provider, path, urlHelp, statusHelp } = service;
  const hasOwnHost = !!useResource(!old && '/config/console').data?.console_url;
  const shopUrl = useResource(hasOwnHost && '/settings').data?.public_url ?? location.origin;
  const { name = t('Main account'), public_url = shopUrl, status = 'ACTIVE', ids = {} } = old ?? {};
  /** @param {any} values */
  const write = async values => {
    // An empty secret stays as it is. Anything else that was emptied is removed.
    const changed = Object.entries(values.keys).filter(([key, text]) => text !== (ids[key]?.trim() ?? ''));
    const body = { ...values, keys: Object.fromEntries(changed.map(([key, text]) => [key, text || null])) };
    onSaved(
      await (old
        ? send('PATCH', `${path}/${old.id}`, body, { version: old.version })
        : send('POST', path, { provider, ...body })),
    );
  };
  return html`
    <${FormDialog}
      key=${shopUrl}
      size="l"
      title=${service.name}
      note=${t('The keys are checked when you save. Secrets are stored encrypted and never shown again.')}
      initial=${{ name, public_url, status, keys: ids }}
      ...${{ write, onClose }}>
      ${(/** @type {import('../../components/form.js').Binder} */ field, /** @type {any} */ values) => html`
        <div class="grid-2" data-wide>
          <${Text} ...${field('name', t('Name'))} help=${t('Only staff see this.')} />
          <${Text}
            type="url"
            ...${field('public_url', t('Public address of the shop'))}
            help=${!['sf', 'jd', 'cainiao'].includes(provider) && urlHelp}
          />
          ${shownKeys(keysByProvider()[provider], values.keys).map(key => html`
            <${KeyField}
              key=${key.name}
              of=${key}
              isStored=${old?.keys_status !== 'UNREADABLE' && old?.secret_fields.includes(key.name)}
              bound=${field(`keys/${key.name}`, key.label)}
            />
          `)}
          ${old && html`
            <${Select}
              ...${field('status', t('Status'))}
              options=${[
                ['ACTIVE', t('In use')],
                ['DISABLED', t('Disabled')],
              ]}
              help=${statusHelp}
            />
          `}
        </div>
      `}
    <//>
  `;
}

/** @param {{ of: Key, isStored?: boolean, bound: import('../../components/form.js').Bound }} props */
export function KeyField({ of: { help, pem, secret, removable, flag, lines }, isStored, bound }) {
  const picker = useRef(/** @type {HTMLInputElement | null} */ (null));
  /** @param {any} event */
  const read = async ({ target }) => {
    const [file] = target.files;
    if (file) bound.onInput(await file.slice(0, FILE_BYTES_MAX).text());
    target.value = '';
  };
  const tick = (/** @type {boolean} */ on) => bound.onInput(on ? 'true' : '');
  if (flag) return html`<${Check} label=${bound.label} value=${bound.value === 'true'} onInput=${tick} />`;

  return html`
    <div class="stack key-field" data-gap="s" data-secret=${secret}>
      <${Text}
        ...${bound}
        help=${help}
        lines=${pem ? 3 : lines}
        autocomplete="off"
        autocapitalize="off"
        spellcheck=${false}
        placeholder=${isStored ? t('Stored. Leave empty to keep it.') : undefined}
      />
      ${pem && html`
        <button type="button" onClick=${() => picker.current?.click()}>
          ${t('Read from a file')}
        </button>
        <input ref=${picker} type="file" hidden onChange=${read} />
      `}
      ${removable && isStored && html`
        <${Check}
          label=${t('Remove')}
          value=${bound.value === null}
          onInput=${(/** @type {boolean} */ on) => bound.onInput(on ? null : '')}
        />
      `}
    </div>
  `;
}
