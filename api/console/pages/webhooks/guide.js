// What the developer of a receiver needs to know.

import { t } from '../../../browser/lib/i18n.js';
import { html } from '../../../browser/lib/ui.js';
import { Copy } from '../../../browser/components/basic.js';
import { Card } from '../../components/page.js';

const VERIFY = "import { Webhook } from 'standardwebhooks';\nnew Webhook(secret).verify(rawBody, headers);";

/** @param {string} text */
const code = text => html`
  <div class="line">
    <code class="code guide-code" tabindex="0">
      ${text}
    </code>
    <${Copy} text=${text} />
  </div>
`;

export const Guide = () => html`
  <${Card} title=${t('For developers')}>
    <div class="stack small">
      <p class="dim">
        ${t(
          'Verify each message with a library of Standard Webhooks, ignore a webhook-id that you have handled, and answer with 2xx within 15 seconds.',
        )}
      </p>
      ${code(VERIFY)}
      <p class="dim">
        ${t('Up to 16 calls run at once. To receive more, add this header, with a number from 17 to 64, to every 2xx response:')}
      </p>
      ${code('Webhook-Concurrency: 64')}
      <p class="dim">${t('To receive events on your own computer, set AGORA_SHOP_KEY to an API key and run:')}</p>
      ${code(['agora webhooks listen', `--endpoints ${location.origin}`, '--forward localhost:3000/webhooks'].join(' \\\n  '))}
    </div>
  <//>
`;
