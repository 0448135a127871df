// One message: what it says, what became of it, and sending it again.

import { send, useResource } from '../../lib/api.js';
import { number } from '../../../browser/lib/format.js';
import { shopLanguages, t } from '../../../browser/lib/i18n.js';
import { go, href } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Button } from '../../components/actions.js';
import { statusBadge, Time } from '../../../browser/components/basic.js';
import { FormDialog } from '../../components/dialog-form.js';
import { Card, Page, Pairs, UnloadedPage } from '../../components/page.js';
import { orderLink } from '../../components/payments.js';
import { Banner, Empty } from '../../components/state.js';
import { MessageContent } from './content.js';
import { useChannels } from './frame.js';
import { mediumNames, messageStatuses, obstacle, recipientText, sceneName } from './words.js';

/** The scenes that a channel turns on with another one. @type {Map<string, 'order.new' | 'ops.alert'>} */
const SWITCHES = new Map([
  ['order.changed', 'order.new'],
  ['ops.status', 'ops.alert'],
]);

/** @param {{ id: string }} props */
export default function MessagePage({ id }) {
  const path = `/notifications/${id}`;
  /** @type {{ data?: import('../../../browser/types').Notification, error?: any }} */
  const { data: message, error } = useResource(path);
  const { channels = [] } = useChannels();
  const [isAsking, ask] = useState(false);
  const back = /** @type {[string, string]} */ (['/notifications', t('Messages')]);
  if (!message) return html`<${UnloadedPage} back=${back} error=${error} />`;

  const { scene, medium, language, status, content, customer_id, result } = message;
  const isCarried = channels.some(
    one =>
      one.medium === medium &&
      one.status === 'ACTIVE' &&
      !one.paused &&
      ([
        'revocation.received',
        'order.vat_kept',
        'revocation.declined',
        'order.link',
        'order.payment_link',
        'gift_card.issued',
      ].includes(scene) ||
        one.scenes.includes(SWITCHES.get(scene) ?? scene)),
  );
  const hasCode = scene === 'gift_card.issued';
  const mayResend = may('notifications:write') && (!hasCode || may('wallets:write')) && status !== 'PENDING' && isCarried;
  const isRetried = status === 'PENDING' && !!result;
  const to = recipientText(message);
  return html`
    <${Page}
      width="narrow"
      back=${back}
      title=${sceneName(scene)}
      badge=${statusBadge(messageStatuses(), status)}
      call=${{ path }}
      actions=${
        mayResend && html`
          <${Button} icon="refresh-cw" onClick=${() => ask(true)}>
            ${t('Send again')}
          <//>
        `
      }>
      ${obstacle(message) && html`
        <${Banner}
          tone=${{ PENDING: isRetried ? 'warn' : undefined, FAILED: 'bad', DEAD_LETTER: 'bad' }[/** @type {string} */ (status)]}
          text=${`${obstacle(message)} ${isRetried ? t('The shop tries again by itself.') : ''}`}
          detail=${status !== 'DROPPED' && result}
        />
      `}
      <div class="beside">
        ${content ? html`
          <${MessageContent}
            title=${t('Text of the message')}
            of=${content}
            note=${t('Texts are not stored. This one is made from the current template and data.')}
          />
        ` : html`
          <${Card}>
            <${Empty} icon="eye" title=${t('The text can’t be shown')}>
              ${t('Its link no longer works, its subject is gone, or you may not read what it is about.')}
            <//>
          <//>
        `}
        <${Card} title=${t('Details')}>
          <${Pairs}
            of=${[
              [t('Sent to'), customer_id ? html`<a href=${href(`/customers/${customer_id}`)}>${to}</a>` : to],
              message.order_no && [t('Order'), orderLink(message.order_no)],
              [t('Sent by'), channels.find(one => one.id === message.channel_id)?.name ?? mediumNames()[medium]],
              [t('Language'), shopLanguages[language] ?? language],
              [
                status === 'PENDING' ? t('Planned for') : t('When'),
                html`<${Time} exact at=${status === 'PENDING' ? message.send_at : message.updated_at} />`,
              ],
              message.failures > 0 && [t('Failed attempts'), number(message.failures)],
              status === 'SENT' && result && [t('Reply of the service'), result],
              message.resend_of && [t('Copy of'), html`<a href=${href(`/notifications/${message.resend_of}`)}>${sceneName(scene)}</a>`],
              [
                t('Message template'),
                html`<a href=${href(`/notifications/templates/${scene}/${medium}/${language}`)}>${sceneName(scene)}</a>`,
              ],
            ]}
          />
        <//>
      </div>
      ${isAsking && html`
        <${FormDialog}
          title=${t('Send again')}
          note=${
            hasCode && customer_id
              ? t(
                  'The code goes to the buyer’s present address. If staff have changed it, check it first: an owner confirms it by sending.',
                )
              : customer_id
                ? t(
                    'A new message goes to the address that the account has now. For a guest, it goes to the address of the order.',
                  )
                : t('A new message goes to the same recipient.')
          }
          verb=${t('Send again')}
          done=${t('Queued again')}
          write=${async () => go(`/notifications/${(await send('POST', `${path}/resend`, {})).id}`)}
          onClose=${() => ask(false)}
        />
      `}
    <//>
  `;
}
