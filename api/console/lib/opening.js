// Whether visitors can see the shop, and the links by which staff see it while they cannot.

import { useResource } from './api.js';
import { may } from './session.js';

/** @returns {import('../../browser/types').OpeningSettings | undefined} */
export const useOpening = () => useResource(may('settings:read') && '/config/opening').data;

/** Returns the address of the storefront, with the token of a preview unless the shop is known to be open. */
export function useShopLink() {
  const opening = useOpening();
  const needsPass = may('catalog:read') && (opening ? opening.mode !== 'OPEN' : !may('settings:read'));
  const token = useResource(needsPass && '/setup/preview').data?.token;
  return needsPass && token ? `/?preview_token=${token}` : '/';
}

/** Gives a clicked link to a product, category or page the token of the shop's link. @param {string} shopLink @param {any} event */
export function addPass(shopLink, { target }) {
  const link = target.closest('a[href^="/"]');
  if (shopLink === '/' || !/^\/(p|c|pages)\//.test(link?.pathname)) return;
  const query = new URLSearchParams(link.search);
  for (const [name, value] of new URLSearchParams(shopLink.slice(1))) query.set(name, value);
  link.search = String(query);
}
