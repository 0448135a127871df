// Keeps the rows of a list in their places while the person works with them and others change the shop.

import { t } from '../../browser/lib/i18n.js';
import { html, useRef, useState } from '../../browser/lib/ui.js';
import { Icon } from '../../browser/components/basic.js';

/**
 * Returns the rows to show, the response whose cursor follows them, and a button for those that wait. Held rows still get their new values.
 * @template T @param {T[]} latest @param {any} page @param {(row: T) => unknown} keyOf
 * @param {{ isHeld: boolean, asked: unknown }} state a new `asked`, as of `useResource`, shows the latest rows at once
 */
export function useSteadyRows(latest, page, keyOf, { isHeld, asked }) {
  const shown = useRef({ rows: latest, page, asked });
  const [, redraw] = useState(0);
  const waiting = new Map(latest.map(row => [keyOf(row), row]));
  const isKept = isHeld && shown.current.asked === asked && shown.current.rows.length > 0;
  const rows = isKept ? shown.current.rows.map(row => waiting.get(keyOf(row)) ?? row) : latest;
  for (const row of rows) waiting.delete(keyOf(row));
  const release = () => {
    shown.current.rows = latest;
    redraw(n => n + 1);
  };
  const isBehind = rows.length !== latest.length || rows.some((row, at) => row !== latest[at]);
  shown.current = { rows, page: isBehind ? shown.current.page : page, asked };
  const button = isBehind && html`
    <button type="button" class="btn" data-size="s" onClick=${release}>
      <${Icon} name=${waiting.size ? 'arrow-up' : 'refresh-cw'} size="s" />
      ${waiting.size ? t('{n} new', { n: waiting.size }) : t('Get the latest data')}
    </button>
  `;
  return { rows, page: shown.current.page, button };
}
