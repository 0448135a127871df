// Who can see the shop, and what the others read.

import { t } from '../../../browser/lib/i18n.js';
import { useShopLink } from '../../lib/opening.js';
import { href } from '../../../browser/lib/router.js';
import { may } from '../../lib/session.js';
import { html } from '../../../browser/lib/ui.js';
import { Badge, Copy, Icon } from '../../../browser/components/basic.js';
import { useSetting } from '../../components/choices.js';
import { Check } from '../../../browser/components/fields.js';
import { Group } from '../../components/inputs.js';
import { Card, Page, UnloadedCard } from '../../components/page.js';
import { Banner } from '../../components/state.js';
import { useSettings } from '../settings/frame.js';
import Reachability from './reachability.js';

const PATH = '/config/opening';

const modes = () => [
  ['OPEN', t('Everybody'), t('The shop is open, and search engines can list it.')],
  ['PASSWORD', t('Visitors with the password'), t('For a trial with friends, or a shop for members.')],
  ['COMING_SOON', t('Nobody yet'), t('Visitors see “Opening soon”, with your logo and your message.')],
];

export default function Opening() {
  const { data, error, editor } = useSettings(PATH);
  const isOpen = data?.mode === 'OPEN';
  /** @type {import('../../../browser/types').SetupStep[]} */
  const steps = useSetting('/setup/checklist')?.steps ?? [];
  const n = steps.filter(one => one.is_required && !one.is_done && one.code !== 'OPEN').length;
  const toList = may('settings:write') && html`<a href=${href('/', { checklist: 1 })}>${t('Show the checklist')}</a>`;
  return html`
    <${Page}
      editNeeds="settings:write"
      width="narrow"
      title=${t('Opening')}
      badge=${
        data && html`
          <${Badge} tone=${isOpen ? 'good' : ''} glyph=${isOpen ? 'full' : 'wait'}>
            ${isOpen ? t('Open to visitors') : t('Closed to visitors')}
          <//>
        `
      }
      call=${{ path: PATH }}
      actions=${!n && toList && html`<span class="small">${toList}</span>`}>
      <${Reachability} />
      ${n > 0 && html`
        <${Banner}
          tone="warn"
          text=${t('{n} step is still needed before buyers can order.|{n} steps are still needed before buyers can order.', {
            n,
          })}>
          ${toList}
        <//>
      `}
      ${data ? html`
        <div class="beside">
          <${Access} ...${editor} />
          ${!isOpen && may('catalog:read') && html`<${Preview} />`}
        </div>
      ` : html`
        <${UnloadedCard} error=${error} />
      `}
      ${editor.view}
    <//>
  `;
}

/** @param {import('../settings/frame.js').Editor} editor */
function Access({ values, field, input, set }) {
  const title = t('Who can see the shop');
  return html`
    <${Card} title=${title}>
      <fieldset class="stack bare" disabled=${!may('settings:write')}>
        <${Group} unseen ...${field('mode', title)}>
          <div class="choices">
            ${modes().map(([mode, label, help]) => html`
              <${Check}
                key=${mode}
                type="radio"
                name="mode"
                ...${{ label, help }}
                value=${values.mode === mode}
                onInput=${() => set({ mode })}
              />
            `)}
          </div>
        <//>
        ${values.mode === 'PASSWORD' && html`
          ${input('password', values.has_password ? t('New password') : t('Password'), {
            autocomplete: 'off',
            onInput: (/** @type {string} */ text) => set({ password: text || undefined }),
            help: values.has_password
              ? t('Leave it empty to keep the present one. After a change, all visitors have to enter the new one.')
              : t('Note it down: it cannot be shown again.'),
          })}
        `}
        ${values.mode !== 'OPEN' &&
          input('message', t('Message to visitors'), {
            lines: 3,
            placeholder: t('We open on 1 March.'),
            help: t('Buyers can still reach their orders, their accounts and your legal pages.'),
          })}
      </fieldset>
    <//>
  `;
}

function Preview() {
  const link = useShopLink();
  return html`
    <${Card} title=${t('Preview')}>
      <div class="stack small dim">
        <p>${t('Anybody with the preview link can see the shop for two days. Orders placed with it are real.')}</p>
        <div class="btn-row">
          <a class="btn" href=${link} target="_blank">
            <${Icon} name="external-link" size="s" />
            ${t('View the shop')}
          </a>
          <${Copy} text=${location.origin + link} label=${t('Copy the preview link')} />
        </div>
        <p>${t('To see what other visitors see, open the shop in a private window.')}</p>
      </div>
    <//>
  `;
}
