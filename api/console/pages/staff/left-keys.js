// Offers to revoke the keys of somebody who was disabled or has got another role.

import { send } from '../../lib/api.js';
import { comma, t } from '../../../browser/lib/i18n.js';
import { html, useState } from '../../../browser/lib/ui.js';
import { useWrite } from '../../components/edit.js';
import { Choices } from '../../components/inputs.js';
import { ActionDialog } from '../../components/overlay.js';
import { permissionName } from './permissions.js';

/** @param {{ name: string, keys: import('../../../browser/types').ApiKey[], onClose: () => void }} props */
export function LeftKeys({ name, keys, onClose }) {
  const [chosen, setChosen] = useState(keys.map(key => key.id));
  const { busy, problem, run } = useWrite(onClose);
  const revoke = async () => {
    for (const { id, version } of keys.filter(key => chosen.includes(key.id))) {
      await send('DELETE', `/api-keys/${id}`, undefined, { version });
      setChosen(left => left.filter(other => other !== id));
    }
  };
  return html`
    <${ActionDialog}
      danger
      title=${t('Revoke the keys that {name} created?', { name })}
      verb=${t('Revoke')}
      ready=${chosen.length > 0}
      ...${{ busy, problem, onClose }}
      onRun=${() => run(revoke, t('Revoked'))}>
      <p>
        ${t('These keys still work, and {name} may have a copy. Programs that use a revoked key stop working immediately.', {
          name,
        })}
      </p>
      <${Choices}
        unseen
        label=${t('API keys')}
        value=${chosen}
        onInput=${setChosen}
        options=${keys.map(key => [key.id, key.name, `…${key.hint} · ${key.permissions.map(permissionName).join(comma())}`])}
      />
    <//>
  `;
}
