// Links to the legal pages, and the buyer's consent to the terms.

import { Check } from '../../browser/components/fields.js';
import { t } from '../../browser/lib/i18n.js';
import { html, useState } from '../../browser/lib/ui.js';

/** @typedef {{ role: string, title: string, href: string }} LegalPage */

/** @type {{ pages: LegalPage[], consent: { mode: string, revision: string, roles: string[] } | null }} */
const { pages, consent } = JSON.parse(document.querySelector('[data-legal]')?.getAttribute('data-legal') ?? '{"pages":[]}');

const isAccepted = (/** @type {LegalPage} */ page) => !!consent?.roles.includes(page.role);

/** They open beside the form, which keeps what the buyer has typed. @param {LegalPage[]} some */
const links = some =>
  some.map(({ title, href }, at) => html`
    ${at > 0 && ' · '}
    <a href=${href} target="_blank" dir="auto">
      ${title}
    </a>
  `);

/** @param {{ of?: LegalPage[] }} props */
export const LegalLinks = ({ of = pages }) => of.length > 0 && html`<p class="small dim legal">${links(of)}</p>`;

/** Returns what stands above the order button, and `confirm`, which says whether the buyer may order. */
export function useConsent() {
  const [isTicked, setTicked] = useState(false);
  const [wasMissed, setMissed] = useState(false);
  const hasBox = consent?.mode === 'CHECKBOX';
  const confirm = () => {
    if (!hasBox || isTicked) return true;
    setMissed(true);
    document.getElementById('consent')?.focus();
    return false;
  };
  const accepted = links(pages.filter(isAccepted));
  const fault = wasMissed && !isTicked ? t('Please tick this box to order.') : undefined;
  const label = html`
    <span class="legal">
      ${t('I have read and accept:')} ${accepted}
    </span>
  `;
  const view = html`
    <${LegalLinks} of=${pages.filter(page => !isAccepted(page))} />
    ${hasBox && html`<${Check} id="consent" label=${label} fault=${fault} aria-invalid=${!!fault} value=${isTicked} onInput=${setTicked} />`}
    ${consent && !hasBox && html`
      <p class="small legal">
        ${t('By ordering, you accept:')} ${accepted}
      </p>
    `}
  `;
  return { view, confirm, revision: hasBox ? consent?.revision : undefined };
}
