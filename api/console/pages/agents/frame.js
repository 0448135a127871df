// The frame of the pages about all agents.

import { useResource } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { may } from '../../lib/session.js';
import { html } from '../../../browser/lib/ui.js';
import { withInputs } from '../../components/declared.js';
import { useEditor } from '../../components/edit.js';
import { Page, Tabs, UnloadedCard } from '../../components/page.js';

const tabs = () => [
  ['/agents', t('Agents')],
  ['/agents/tree', t('Tree')],
  ['/agents/rates', t('Commission rates')],
  ['/agents/settings', t('Settings')],
];

/** @param {Omit<Parameters<typeof Page>[0], 'title'>} props */
export const AgentsPage = ({ children, ...more }) => html`
  <${Page} title=${t('Agents')} ...${more}>
    <${Tabs} of=${tabs()} label=${t('Agents')} />
    ${children}
  <//>
`;

/**
 * A page that edits one document. `write` replaces the PATCH request, and gets all values.
 * @param {{ path: string, needs: string, fields: import('../../components/edit.js').EditField[],
 *   write?: (values: any, version: number) => Promise<unknown>, form: (editor: ReturnType<typeof withInputs>) => any }} props
 */
export function AgentsEditor({ path, needs, fields, write, form: Form }) {
  const { data, error } = useResource(path);
  const editor = useEditor(data, {
    path,
    fields,
    send: write && ((changes, version) => write({ ...data, ...changes }, version)),
  });
  return html`
    <${AgentsPage} call=${{ path }} object=${data?.id}>
      ${data ? html`
        <fieldset class="beside bare" disabled=${!may(needs)}>
          <${Form} ...${withInputs(editor, path)} />
        </fieldset>
      ` : html`
        <${UnloadedCard} error=${error} />
      `}
      ${editor.view}
    <//>
  `;
}
