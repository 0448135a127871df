// The services that deliver messages, with the fields of their accounts.

import { t } from '../../../browser/lib/i18n.js';

/** @typedef {{ name: string, label: string, help?: string, secret?: boolean, removable?: boolean, options?: string[][],
 *   isShown?: (settings: Record<string, string>) => boolean }} Setting */
/** @typedef {{ name: string, medium: string, help: string, audiences: string[], settings: Setting[] }} MessageService */

/** @param {string} name @param {string} medium @param {string} where @param {Setting[]} [more] @returns {MessageService} */
const robot = (name, medium, where, more = []) => ({
  name,
  medium,
  help: t('Alerts in a group chat of your staff.'),
  audiences: ['STAFF'],
  settings: [{ name: 'url', label: t('Webhook address'), help: where, secret: true }, ...more],
});

/** @param {Record<string, string>} settings */
const isMicrosoft = ({ host, token_url, client_id }) => /office365|outlook/i.test(host ?? '') || !!token_url || !!client_id;

/** @returns {Record<string, MessageService>} */
export const messageServices = () => ({
  SMTP: {
    name: t('E-mail (SMTP)'),
    medium: 'EMAIL',
    help: t('Works with any mail provider. Look for “SMTP” in its settings.'),
    audiences: ['BUYER', 'STAFF'],
    settings: [
      { name: 'host', label: t('Mail server'), help: 'smtp.example.com' },
      { name: 'port', label: t('Port'), help: t('Leave it empty for 587, or 465 with TLS.') },
      {
        name: 'security',
        label: t('Encryption'),
        options: [
          ['', t('As usual for the port')],
          ['STARTTLS', 'STARTTLS'],
          ['TLS', 'TLS'],
          ['NONE', t('None (only in a private network)')],
        ],
      },
      { name: 'username', label: t('Username'), help: t('Often the whole e-mail address.') },
      {
        name: 'password',
        label: t('Password'),
        help: t('Many providers issue a separate password for programs.'),
        secret: true,
        removable: true,
      },
      {
        name: 'token_url',
        label: t('OAuth token endpoint'),
        help: t('For Microsoft 365, instead of a password. Copy it from your app in Entra.'),
        isShown: isMicrosoft,
      },
      { name: 'client_id', label: t('Client ID'), isShown: isMicrosoft },
      { name: 'client_secret', label: t('Client secret'), secret: true, removable: true, isShown: isMicrosoft },
      {
        name: 'from_address',
        label: t('Sender’s address'),
        help: t('Set up SPF, DKIM and DMARC for its domain, or e-mails may count as spam.'),
      },
      { name: 'from_name', label: t('Sender’s name'), help: t('Leave it empty for the name of the shop.') },
      { name: 'reply_to', label: t('Address for replies'), help: t('Leave it empty for the sender’s address.') },
      {
        name: 'connections',
        label: t('Connections at a time'),
        help: t('Leave it empty unless your provider allows fewer than 10.'),
      },
    ],
  },
  ALIYUN: {
    name: t('Aliyun SMS'),
    medium: 'SMS',
    help: t('Sends only templates that Aliyun has approved. Enter their codes under Templates.'),
    audiences: ['BUYER', 'STAFF'],
    settings: [
      { name: 'access_key_id', label: 'AccessKey ID', help: t('Of a RAM user that may send SMS.') },
      { name: 'access_key_secret', label: 'AccessKey Secret', secret: true },
      { name: 'sign_name', label: t('SMS signature'), help: t('As Aliyun has approved it, without brackets.') },
    ],
  },
  WEBHOOK: {
    name: t('Your own SMS gateway'),
    medium: 'SMS',
    help: t('The shop posts each SMS to your program, which passes it to any provider.'),
    audiences: ['BUYER', 'STAFF'],
    settings: [
      { name: 'url', label: t('Webhook address'), help: 'https://…', secret: true },
      { name: 'secret', label: t('Secret for signatures'), help: 'echo whsec_$(openssl rand -base64 32)', secret: true },
    ],
  },
  WECHAT: {
    name: t('WeChat messages'),
    medium: 'WECHAT',
    help: t('Subscribe messages of your mini program. Enter their templates under Templates.'),
    audiences: ['BUYER'],
    settings: [
      { name: 'app_id', label: 'AppID', help: 'wx…' },
      {
        name: 'app_secret',
        label: 'AppSecret',
        help: t('If the mini program allows only some IP addresses, add all nodes.'),
        secret: true,
      },
      { name: 'page', label: t('Page that a message opens'), help: t('Optional, such as pages/orders/index.') },
    ],
  },
  ALIPAY: {
    name: t('Alipay messages'),
    medium: 'ALIPAY',
    help: t('Subscribe messages of your mini program. Enter their templates under Templates.'),
    audiences: ['BUYER'],
    settings: [{ name: 'page', label: t('Page that a message opens'), help: t('Leave it empty for the home page.') }],
  },
  DINGTALK: robot(t('DingTalk'), 'DINGTALK', t('Add a custom robot to the group, and copy its address.'), [
    {
      name: 'secret',
      label: t('Secret for signatures'),
      help: t('Only if the robot requires signatures. It begins with SEC.'),
      secret: true,
      removable: true,
    },
  ]),
  WECOM: robot(t('WeCom'), 'WECOM', t('Add a custom robot to the group, and copy its address.')),
  SLACK: robot('Slack', 'SLACK', t('Add an incoming webhook to the channel, and copy its address.')),
  PREVIEW: {
    name: t('Preview'),
    medium: 'EMAIL',
    help: t('Sends nothing. Its messages appear only in the log.'),
    audiences: ['BUYER', 'STAFF'],
    settings: [],
  },
});

/** Whether messages go to an address or a number, and not to a group. @param {string} medium */
export const hasRecipients = medium => ['EMAIL', 'SMS', 'WECHAT', 'ALIPAY'].includes(medium);

/** @param {string} medium */
export const recipientLabel = medium => ({ EMAIL: t('E-mail'), SMS: t('Phone') })[medium] ?? 'openid';
