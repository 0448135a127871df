// The tree of categories, as reports name it. A row of a report has only a category's own products.

import { useList } from '../../lib/api.js';
import { t } from '../../../browser/lib/i18n.js';
import { may, session } from '../../lib/session.js';
import { html } from '../../../browser/lib/ui.js';

export function useCategoryTree(isNeeded = true) {
  /** @type {import('../../../browser/types').CategoryInTree[]} */
  const tree = useList(isNeeded && may('catalog:read') && '/categories/tree').data?.data ?? [];
  const byId = new Map(tree.map(one => [one.id, one]));
  const parents = new Set(tree.map(one => one.parent_id));
  /** Returns a category after those above it. @param {string | null} [id] @returns {typeof tree} */
  const line = id => {
    const one = byId.get(id ?? '');
    return one ? [...line(one.parent_id), one] : [];
  };
  const scope = session.value?.report_scope?.category_ids;
  return {
    /** The categories that the person's scope includes. */
    visible: tree.filter(({ id }) => !scope?.length || line(id).some(one => scope.includes(one.id))),
    /** Returns a name such as "Tea › Green teas", or '' for an id that is no category's. @param {string | null} [id] */
    path: id =>
      line(id)
        .map(one => one.name)
        .join(' › '),
    /** Returns the remark on the row of a category that has others below it. @param {string | null} [id] */
    remark: id => !!id && parents.has(id) && html`<div class="tiny dim">${t('Only its own products, without subcategories')}</div>`,
  };
}
