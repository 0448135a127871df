// The legal texts that the buyer has accepted, as they were at the time of the order.

import { useResource } from '../../lib/api.js';
import { shopLanguages, t } from '../../../browser/lib/i18n.js';
import { may } from '../../lib/session.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { Dialog } from '../../../browser/components/dialog.js';
import { Formatted } from '../../components/markdown.js';
import { Card, Pairs } from '../../components/page.js';

/** @param {{ text: string }} props */
const Body = ({ text }) => (may('catalog:read') ? html`<${Formatted} text=${text} />` : html`<p class="pre">${text}</p>`);

/** @param {{ no: string }} props */
export function Consent({ no }) {
  const { data } = useResource(`/orders/${no}/consent`);
  const [shown, setShown] = useState(/** @type {any} */ (null));
  if (!data?.consent || !data.pages.length) return null;
  const versionText = (/** @type {any} */ one) => `${t('Version')} ${one.page_version}`;
  return html`
    <${Card}
      title=${t('Accepted terms')}
      foot=${data.consent === 'CHECKBOX' ? t('The buyer ticked the box.') : t('Accepted by placing the order.')}>
      <${Pairs}
        end
        of=${data.pages.map((/** @type {any} */ one) => [
          one.page.title,
          html`<button
            type="button"
            class="btn"
            data-size="s"
            aria-label=${`${one.page.title}, ${versionText(one)}`}
            onClick=${() => setShown(one)}>
            ${versionText(one)}
          </button>`,
        ])}
      />
    <//>
    ${shown && html`
      <${Dialog} size="l" title=${shown.page.title} note=${versionText(shown)} onClose=${() => setShown(null)}>
        <div tabindex="0">
          <${Body} text=${shown.page.body} />
        </div>
        ${Object.entries(shown.page.translations ?? {}).map(
          ([code, texts]) =>
            texts?.body && html`
              <h3>${shopLanguages[code] ?? code}</h3>
              <div lang=${code}>
                <${Body} text=${texts.body} />
              </div>
            `,
        )}
      <//>
    `}
  `;
}
