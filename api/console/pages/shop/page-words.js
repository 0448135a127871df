// The names of the roles and states of the storefront's pages.

import { t } from '../../../browser/lib/i18n.js';
import { statusBadge } from '../../../browser/components/basic.js';
import { useSetting } from '../../components/choices.js';

/** @returns {Record<string, string>} */
export const roleNames = () => ({
  IMPRINT: t('Legal notice'),
  TERMS: t('Terms and conditions'),
  PRIVACY: t('Privacy policy'),
  RETURNS: t('Returns and withdrawal'),
  SHIPPING: t('Shipping and payment'),
});

/** @param {{ status: string }} [page] */
export const pageBadge = page =>
  statusBadge(
    { PUBLISHED: [t('Published'), 'good', 'full'], DRAFT: [t('Draft'), '', 'half'], MISSING: [t('Not written'), '', 'wait'] },
    page?.status ?? 'MISSING',
  );

/** Countries whose shops commonly name the seller in their terms, and have no page for it. */
const WITHOUT_IMPRINT = ['US', 'CA', 'AU', 'NZ'];

/** Returns a test of whether the shop should have the page of a role. @param {string} [country] */
export function useExpected(country = '') {
  const rules = useSetting('/config/consumer-rules');
  const required = [rules?.required_pages, rules?.confirmation_pages].flat();
  const optional = WITHOUT_IMPRINT.includes(country) ? ['SHIPPING', 'IMPRINT'] : ['SHIPPING'];
  return (/** @type {string} */ role) => required.includes(role) || !optional.includes(role);
}
