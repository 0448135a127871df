// `/checkout/thanks`: stays while `scripts.js` reports a purchase, and then returns to the order. A browser may
// block that module, so this one does not import it.

import { Icon } from '../../browser/components/basic.js';
import { t } from '../../browser/lib/i18n.js';
import { html, useEffect } from '../../browser/lib/ui.js';
import { sleep } from './api.js';
import { memory } from './memory.js';
import { link, starter } from './page.js';

/** Time for which the page waits for the event. */
const EVENT_MS = 3_500;
/** Time that the scripts then have for their requests. */
const REQUESTS_MS = 1_500;

const no = memory.latestOrder.get()?.no;
const next = link(no ? `/o/${no}` : '/account');

async function leave() {
  if (document.querySelector('script[data-scripts]')) {
    const end = Date.now() + EVENT_MS;
    while (memory.purchase.get() && Date.now() < end) await sleep(100);
    await sleep(REQUESTS_MS);
  } else {
    memory.hasScripts.clear();
  }

  memory.purchase.clear();
  location.replace(next);
}

function Thanks() {
  useEffect(() => void leave(), []);
  return html`
    <div class="empty">
      <${Icon} name="check" />
      <h1>${t('Thank you for your order')}</h1>
      <div class="btn-row">
        <a class="btn" data-kind="main" href=${next}>
          ${t('View order')}
        </a>
      </div>
    </div>
  `;
}

export const start = starter(Thanks);
