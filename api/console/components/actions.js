// The steps that staff can take with a resource. Each opens a dialog, and is a POST below the resource.

import { send } from '../lib/api.js';
import { t } from '../../browser/lib/i18n.js';
import { may } from '../lib/session.js';
import { html, useState } from '../../browser/lib/ui.js';
import { Icon } from '../../browser/components/basic.js';
import { FormDialog } from './dialog-form.js';
import { useWrite } from './edit.js';
import { Item, Menu } from './menu.js';
import { Reason } from './state.js';

/**
 * @typedef {{ path: string, when: unknown, needs?: string, icon: string, label: string, title?: string, note?: string, verb?: string,
 *   done?: string | ((result: any) => string), main?: boolean, plain?: boolean, danger?: boolean, cancel?: string, initial?: object, required?: string[],
 *   form?: (field: import('./form.js').Binder) => any, body?: (values: any) => object, dialog?: (onClose: () => void) => any,
 *   unchanged?: string, verbOf?: (values: any) => string | undefined }} Action
 *   The first possible action that is `main` gets the main button, and `plain` ones get a button too. All others are in the menu.
 *   `body` turns the values of the form into the request. `dialog` replaces the form and its request.
 *   `unchanged` is shown, and the dialog stays open, if the server reports `no_change`.
 */

/** @param {{ icon: string, kind?: string, size?: 's', busy?: boolean, onClick: () => void, children: any }} props */
export const Button = ({ icon, kind, size, busy, onClick, children }) => html`
  <button type="button" class="btn" data-kind=${kind} data-size=${size} disabled=${busy} aria-busy=${busy} onClick=${onClick}>
    <${Icon} name=${icon} size="s" />
    ${children}
  </button>
`;

/** @param {{ of: Action[], path: string, needs: string, onDone?: (step: string) => void }} props `needs`: the default permission. */
export function ActionButtons({ of, path, needs, onDone }) {
  const [asking, ask] = useState(/** @type {Action | null} */ (null));
  const possible = of.filter(one => one.when && may(one.needs ?? needs));
  const main = possible.find(one => one.main);
  const buttons = possible.filter(one => one === main || one.plain);
  const others = possible.filter(one => !buttons.includes(one));
  /** @param {Action} action */
  const writer =
    ({ path: step, body = values => values, unchanged }) =>
    async (/** @type {object} */ values) => {
      const reply = await send(
        'POST',
        `${path}/${step}`,
        Object.fromEntries(Object.entries(body(values)).filter(([, value]) => value !== '')),
      );
      if (unchanged && reply.no_change) throw new Error(unchanged);
      onDone?.(step);
      return reply;
    };
  return html`
    ${buttons.map(one => html`
      <${Button} key=${one.label} icon=${one.icon} kind=${one === main ? 'main' : undefined} onClick=${() => ask(one)}>
        ${one.label}
      <//>
    `)}
    ${others.length > 0 && html`
      <${Menu} shape="square" title=${t('More actions')} label=${html`<${Icon} name="ellipsis" />`}>
        ${others.map(one => html`
          <${Item} key=${one.label} icon=${one.icon} tone=${one.danger ? 'bad' : undefined} onClick=${() => ask(one)}>
            ${one.label}
          <//>
        `)}
      <//>
    `}
    ${asking?.dialog?.(() => ask(null))}
    ${asking && !asking.dialog && html`
      <${FormDialog} title=${asking.label} verb=${asking.label} ...${asking} write=${writer(asking)} onClose=${() => ask(null)}>
        ${asking.form}
      <//>
    `}
  `;
}

/** Sends harmless writes, which need no dialog. `failure` shows why the latest one failed. */
export function usePost() {
  const { busy, problem, run } = useWrite(() => {});
  /** @param {string} path @param {string} done */
  const post = (path, done, body = {}) => run(() => send('POST', path, body), done);
  return { busy, post, failure: html`<${Reason} of=${problem} />` };
}
