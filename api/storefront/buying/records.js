// The lists of a customer's account.

import { t } from '../../browser/lib/i18n.js';
import { html, useEffect, useState } from '../../browser/lib/ui.js';
import { get } from './api.js';
import { Failure, useAction } from './page.js';

/** A list that grows by a page on request. @param {{ path: string, none: string, limit?: number, onPage?: (items: any[]) => void, children: (item: any) => unknown }} props */
export function Records({ path, none, limit = 20, onPage, children }) {
  const [{ data, next_cursor }, setList] = useState(/** @type {{ data?: any[], next_cursor?: string }} */ ({}));
  const { isBusy, problem, run, on } = useAction();
  const more = async () => {
    const page = await get(
      `${path}${path.includes('?') ? '&' : '?'}limit=${limit}${next_cursor ? `&cursor=${encodeURIComponent(next_cursor)}` : ''}`,
    );
    setList({ ...page, data: [...(data ?? []), ...page.data] });
    onPage?.(page.data);
  };
  useEffect(() => void run(more), []);
  if (data?.length === 0) return html`<p class="dim">${none}</p>`;
  return html`
    <ul class="records" aria-busy=${!data && !problem}>
      ${data?.map(item => html`
        <li key=${item.id}>${children(item)}</li>
      `)}
    </ul>
    <${Failure} of=${problem} />
    ${(next_cursor || problem) && html`
      <div>
        <button class="btn" aria-busy=${isBusy} onClick=${on(more)}>
          ${problem ? t('Try again') : t('Show more')}
        </button>
      </div>
    `}
  `;
}
