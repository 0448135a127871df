// An agent's money, invitation and rates.

import { money, rateText } from '../../browser/lib/format.js';
import { t } from '../../browser/lib/i18n.js';
import { html, useState } from '../../browser/lib/ui.js';
import { Debt, levelText, ProductFinder, Sums } from './agent-parts.js';
import { get } from './api.js';
import { CopyButton } from './copy-button.js';
import { Loaded } from './page.js';
import { QrCode } from './qr-code.js';

/** @param {{ of: any }} props */
const Balance = ({ of }) => html`
  <div class="standing">
    ${[
      [t('Available'), of.available, html`<a href="#withdrawals">${t('Withdraw money')}</a>`],
      [t('Pending'), of.pending, t('Until the order is completed')],
      [t('Frozen'), of.frozen, t('Until its release date')],
      [t('Owed'), of.owed, t('Refunded orders. Your next commissions settle this.')],
      ...(of.withdrawing.amount ? [[t('Being paid out'), of.withdrawing]] : []),
    ].map(([label, amount, note]) => html`
      <div role="group" aria-label=${label}>
        <span class="dim small">${label}</span>
        <b>${money(amount)}</b>
        <p class="dim small">${note}</p>
      </div>
    `)}
  </div>
`;

/** @param {{ url: string, title: string }} props */
export function Link({ url, title }) {
  // Closing the sheet without sharing is a rejection too.
  const share = () => navigator.share({ title, url }).catch(() => {});
  return html`
    <div class="invitation">
      <${QrCode} text=${url} label=${t('QR code for {name}', { name: title })} />
      <div class="stack">
        <p class="tracking-no">${url}</p>
        <div class="btn-row">
          <${CopyButton} text=${url} label=${t('Copy the link')} />
          ${'share' in navigator && html`
            <button type="button" class="btn" onClick=${share}>
              ${t('Share')}
            </button>
          `}
        </div>
      </div>
    </div>
  `;
}

/** Returns the invite link, which leads to `page` if that is given. @param {any} agent @param {string} [page] */
export function inviteUrl(agent, page) {
  // The link is relative in a shop without a public address.
  const invitation = new URL(agent.invite_link, location.href);
  return page ? invitation.origin + new URL(page, invitation).pathname + invitation.search : invitation.href;
}

/** @param {{ agent: any, applications?: string }} props */
function Invitation({ agent, applications }) {
  const [isForProduct, setForProduct] = useState(false);
  return html`
    <section class="panel">
      <h2>${t('Your invite link')}</h2>
      <p class="dim">${t('Invite buyers, and earn a commission on their orders.')}</p>
      ${applications !== undefined && html`
        <p class="dim">${t('People you invite can also apply as agents, and then join your team.')}</p>
      `}
      <${Link} url=${inviteUrl(agent)} title=${agent.name} />
      <details onToggle=${() => setForProduct(true)}>
        <summary>${t('Link to a product')}</summary>
        ${isForProduct && html`
          <div class="stack">
            <${ProductFinder}>
              ${(/** @type {any} */ { url, title }) => html`<${Link} url=${inviteUrl(agent, url)} title=${title} />`}
            <//>
          </div>
        `}
      </details>
    </section>
  `;
}

/** @param {{ of: any, tier?: string }} props */
export function Rates({ of, tier = '' }) {
  /** @type {any[]} */
  const levels = of.levels;
  const rows = levels.map(({ level, rate_bps, tier_rates }) => [
    `${levelText(level)} · ${[t('your buyers'), t('buyers of your team'), t('buyers of their teams')][level - 1]}`,
    rateText(tier_rates?.[tier] ?? rate_bps),
  ]);
  return html`
    <section class="panel">
      <h2>${t('Your rates')}</h2>
      <${Sums} rows=${of.cap_bps < 10_000 ? [...rows, [t('Limit for all levels of an order'), rateText(of.cap_bps)]] : rows} />
      <p class="dim">
        ${of.freeze_days
          ? t(
              'A commission is released {n} day after its order is completed.|A commission is released {n} days after its order is completed.',
              { n: of.freeze_days },
            )
          : t('A commission is released when its order is completed.')}
      </p>
      <p class="dim">${t('The release may also wait until the time for returns has ended. Each commission shows its date.')}</p>
    </section>
  `;
}

/** @param {import('./agent-parts.js').TabProps} props */
export const Overview = ({ agent, currency, applications }) => html`
  <${Loaded} load=${() => Promise.all([get(`/agents/${agent.id}/balance?currency=${currency}`), get('/config/commission')])}>
    ${(/** @type {any[]} */ [balance, rates]) => html`
      ${balance.owed.amount > 0 && html`<${Debt} owed=${balance.owed} />`}
      <${Balance} of=${balance} />
      ${agent.invite_link && html`
        <${Invitation} agent=${agent} applications=${applications} />
        <${Rates} of=${rates} tier=${agent.tier} />
      `}
    `}
  <//>
`;
