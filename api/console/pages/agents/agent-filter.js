// Selects the rows of one agent in a list.

import { useResource } from '../../lib/api.js';
import { colon, t } from '../../../browser/lib/i18n.js';
import { route, setQuery } from '../../../browser/lib/router.js';
import { html } from '../../../browser/lib/ui.js';
import { Icon } from '../../../browser/components/basic.js';
import { Finder } from '../../components/finder.js';
import { Menu } from '../../components/menu.js';

/** Returns the filter of a table. */
export function useAgentFilter() {
  const { agent_id } = route.value.query;
  const name = useResource(!!agent_id && `/agents/${encodeURIComponent(agent_id)}`).data?.name;
  const finder = (/** @type {() => void} */ close) => html`
    <div class="pad">
      <${Finder}
        autofocus
        label=${t('Agent')}
        path="/agents"
        show=${(/** @type {import('../../../browser/types').Agent} */ one) => [one.name, one.invite_code]}
        onPick=${(/** @type {{ id: string }} */ one) => {
          close();
          setQuery({ agent_id: one.id, cursor: undefined, from: undefined });
        }}
      />
    </div>
  `;
  const chooser = html`
    <${Menu}
      look="chip"
      label=${
        html`
          <${Icon} name="plus" size="s" />
          ${t('Agent')}
        `
      }>
      ${finder}
    <//>
  `;
  return { id: 'agent_id', label: name ? `${t('Agent')}${colon()}${name}` : t('Agent'), type: 'exact', chooser };
}
