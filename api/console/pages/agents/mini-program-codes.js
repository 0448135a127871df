// The pictures that open the shop's mini programs with an agent's invitation.

import { get, useResource } from '../../lib/api.js';
import { download } from '../../../browser/lib/browser.js';
import { t } from '../../../browser/lib/i18n.js';
import { html } from '../../../browser/lib/ui.js';
import { Icon } from '../../../browser/components/basic.js';
import { useWrite } from '../../components/edit.js';
import { Reason } from '../../components/state.js';
import { miniPrograms } from '../../lib/mini-programs.js';

/** @param {string} agentId @param {string} app_id */
async function save(agentId, app_id) {
  const { body } = await get(`/agents/${agentId}/mini-program-code`, { app_id });
  const [, format, encoded] = body.picture_url.match(/^data:image\/(\w+);base64,(.*)$/);
  const bytes = Uint8Array.from(atob(encoded), sign => sign.charCodeAt(0));
  download(new Blob([bytes]), `${body.invite_code}-${app_id}.${format}`);
}

/** @param {{ agentId: string }} props */
export function MiniProgramCodes({ agentId }) {
  const { busy, problem, run } = useWrite();
  const programs = miniPrograms(useResource('/auth/methods').data);
  return html`
    ${programs.map(({ id, name }) => html`
      <button key=${id} class="btn" title=${id} aria-busy=${busy} onClick=${() => run(() => save(agentId, id))}>
        <${Icon} name="download" size="s" />
        ${t('Mini program code for {platform}', { platform: name })}
      </button>
    `)}
    <${Reason} of=${problem} />
  `;
}
