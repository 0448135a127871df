// `/gift-card`: the balance of a card. A link has the code in its fragment, which no server receives.

import { t } from '../../browser/lib/i18n.js';
import { html, useEffect, useState } from '../../browser/lib/ui.js';
import { CardFace, CodeForm, cardFailure, checkCard } from './gift-cards.js';
import { Notice, starter, useAction } from './page.js';

function GiftCardPage() {
  const [card, setCard] = useState(/** @type {import('./gift-cards.js').Card | null} */ (null));
  const { problem, run, dismiss } = useAction();
  const check = async (/** @type {string} */ code) => {
    dismiss();
    setCard(null);
    setCard(await checkCard(code));
  };
  useEffect(() => {
    const follow = () => /^#(\w{4}-){3}\w{4}$/.test(location.hash) && run(() => check(location.hash.slice(1)));
    follow();
    addEventListener('hashchange', follow);
  }, []);

  return html`
    <div class="sections narrow entrance card-page">
      <div class="stack" aria-live="polite">
        <h1 class="big">${t('Gift card')}</h1>
        ${card && html`
          <${CardFace} card=${card}>
            <button class="btn" onClick=${() => print()}>
              ${t('Print')}
            </button>
          <//>
        `}
        <p class="dim">${t('Enter the code at the checkout. What you don’t spend stays on the card.')}</p>
        ${problem && html`<${Notice} tone="bad" text=${cardFailure(problem)} />`}
        <${CodeForm} verb=${t('Show balance')} onEnter=${check} />
      </div>
    </div>
  `;
}

export const start = starter(GiftCardPage);
