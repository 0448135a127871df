// Reads SKUs by id. It needs no component, so the pages of a first visit can use it.

import { useResource } from './api.js';

/** @typedef {import('../../browser/types').StockLevel} StockLevel */

/** Maximum number of ids in one filter of the API. */
const IDS_MAX = 200;

/** Reads SKUs, up to `IDS_MAX`. @param {string[]} ids @returns {Record<string, StockLevel | undefined>} */
export function useSkus(ids) {
  const wanted = [...new Set(ids)].slice(0, IDS_MAX).sort();
  const { data } = useResource(wanted.length > 0 && '/stock', { sku_id_in: wanted.join(','), limit: IDS_MAX });
  return Object.fromEntries((data?.data ?? []).map((/** @type {StockLevel} */ sku) => [sku.sku_id, sku]));
}
