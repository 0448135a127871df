// What the figures of Today and of the live page mean.

import { t } from '../../../browser/lib/i18n.js';
import { buyerReports } from '../reports/buyer-figures.js';
import { salesFigures } from '../reports/figures.js';

/** @param {string} id the name of a figure in the API */
export function definition(id) {
  if (id === 'best') return t('The variants with the highest net sales today.');
  if (id === 'last_hour') return t('Orders that were paid in full in the last 60 minutes, and their net sales.');
  const { customers, visitors, payments } = buyerReports;
  const { about } = { ...customers().figures, ...visitors().figures, ...payments().figures, ...salesFigures() }[id];
  return id === 'conversion' ? `${about} ${t('Above 100,000 a day, the number of customers is an estimate.')}` : about;
}
