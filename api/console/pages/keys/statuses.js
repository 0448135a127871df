// The statuses of the keyring's keys in words.

import { t } from '../../../browser/lib/i18n.js';

/** @returns {Record<string, string>} */
export const keyStatuses = () => ({
  INSTALLED: t('Installed'),
  IN_USE: t('In use'),
  REPLACED: t('Superseded'),
  RETIRED: t('Retired'),
  REVOKED: t('Revoked'),
});
