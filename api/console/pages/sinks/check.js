// The dialog that tests a connection as soon as it opens.

import { send } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { html, useEffect, useState } from '../../../browser/lib/ui.js';
import { useWrite } from '../../components/edit.js';
import { ActionDialog } from '../../components/overlay.js';
import { Banner } from '../../components/state.js';
import { failureText } from './status.js';

/** @param {{ path: string, onClose: () => void }} props */
export function CheckDialog({ path, onClose }) {
  const [result, setResult] = useState(/** @type {import('../../../browser/types').SinkCheck | null} */ (null));
  const { busy, problem, run } = useWrite(() => {});
  const check = () => {
    setResult(null);
    run(() => send('POST', `${path}/check`, {}).then(setResult));
  };
  useEffect(check, [path]);
  return html`
    <${ActionDialog}
      title=${t('Check connection')}
      verb=${t('Check again')}
      cancel=${t('Close')}
      onRun=${check}
      ...${{ busy, problem, onClose }}>
      <div aria-live="polite">
        ${!result && !problem && html`<${Banner} text=${t('Connecting…')} />`}
        ${result?.works && html`<${Banner} tone="good" text=${t('The connection works.')} />`}
        ${result?.error && html`
          <${Banner} tone="bad" text=${failureText(result.error_code) ?? t('The connection does not work.')} detail=${result.error} />
        `}
      </div>
    <//>
  `;
}
