// The lists of a customer's account.

import { t } from '../../console/lib/i18n.js';
import { html, useEffect, useState } from '../../console/lib/ui.js';
import { get } from './api.js';
import { Failure, useAction } from './page.js';

/** A list that grows by a page on request. @param {{ path: string, none: string, onPage?: (items: any[]) => void, children: (item: any) => unknown }} props */
export function Records({ path, none, onPage, children }) {
  const [{ data, next_cursor }, setList] = useState(/** @type {{ data?: any[], next_cursor?: string }} */ ({}));
  const { isBusy, problem, run, on } = useAction();
  const more = async () => {
    const page = await get(`${path}?limit=20${next_cursor ? `&cursor=${encodeURIComponent(next_cursor)}` : ''}`);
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
    ${next_cursor && html`
      <div>
        <button class="btn" aria-busy=${isBusy} onClick=${on(more)}>
          ${t('Show more')}
        </button>
      </div>
    `}
  `;
}
