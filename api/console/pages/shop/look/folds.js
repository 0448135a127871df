// Parts of a long form, of which one is open at a time.

import { t } from '../../../../browser/lib/i18n.js';
import { html, useRef } from '../../../../browser/lib/ui.js';
import { Icon, Tool } from '../../../../browser/components/basic.js';

/**
 * `isWrong` marks a part that contains an error. `end` stands beside the title.
 * @param {{ title: string, note?: any, isOpen: boolean, isWrong?: boolean, onToggle: () => void, end?: any, children: any }} props
 */
export const Fold = ({ title, note, isOpen, isWrong, onToggle, end, children }) => html`
  <div class="fold-part">
    <div class="line">
      <button type="button" class="fold-title" aria-expanded=${isOpen} onClick=${onToggle}>
        <${Icon} name="chevron-right" size="s" />
        <span>
          <b class="cut">${title}</b>
          ${note && html`<small class="cut faint">${note}</small>`}
        </span>
        ${isWrong && html`
          <span class="bad end">
            <${Icon} name="circle-alert" size="s" label=${t('Needs a correction')} />
          </span>
        `}
      </button>
      ${end}
    </div>
    ${isOpen && html`<div class="stack">${children}</div>`}
  </div>
`;

/**
 * The rows of the list at `at`, which are opened, moved and removed. `open` is the path of the open part.
 * @param {{ look: import('./editor.js').LookEditor, at: string, open: string, onOpen: (at: string) => void,
 *   head: (row: any) => { title: string, note?: any }, children: (at: string, row: any) => any }} props
 */
export function FoldedRows({ look, at, open, onOpen, head, children }) {
  const list = useRef(/** @type {any} */ (null));
  const { value: rows = [], onInput } = look.field(at);
  const isOpen = (/** @type {number} */ n) => `${open}/`.startsWith(`${at}/${n}/`);
  const close = () => onOpen(at.replace(/\/?\w+$/, ''));
  /** @param {number} from @param {number} to */
  const move = (from, to) => {
    onInput(rows.with(from, rows[to]).with(to, rows[from]));
    if (isOpen(from) || isOpen(to)) onOpen(`${at}/${isOpen(from) ? to : from}`);
    // The focus follows the row.
    requestAnimationFrame(() => {
      const [title, up, down] = list.current.children[to].querySelectorAll('button');
      [to < from ? up : down, title].find(button => !button.disabled).focus();
    });
  };
  /** @param {number} n */
  const remove = n => {
    onInput(rows.toSpliced(n, 1));
    if (open.startsWith(`${at}/`)) close();
  };
  return html`
    <div class="folds" ref=${list}>
      ${rows.map((/** @type {any} */ row, /** @type {number} */ n) => {
        const { title: name, note } = head(row);
        const tools = html`
          <${Tool}
            kind="quiet"
            icon="arrow-up"
            label=${t('Move {name} up', { name })}
            disabled=${!n}
            onClick=${() => move(n, n - 1)}
          />
          <${Tool}
            kind="quiet"
            icon="arrow-down"
            label=${t('Move {name} down', { name })}
            disabled=${n === rows.length - 1}
            onClick=${() => move(n, n + 1)}
          />
          <${Tool} kind="quiet" icon="trash-2" label=${t('Remove {name}', { name })} onClick=${() => remove(n)} />
        `;
        return html`
          <${Fold}
            key=${n}
            title=${name}
            note=${note}
            end=${tools}
            isOpen=${isOpen(n)}
            isWrong=${!!look.errorIn(`${at}/${n}`)}
            onToggle=${() => (isOpen(n) ? close() : onOpen(`${at}/${n}`))}>
            ${isOpen(n) && children(`${at}/${n}`, row)}
          <//>
        `;
      })}
    </div>
  `;
}
