// The services that track parcels.

import { t } from '../../browser/lib/i18n.js';

/** @returns {Record<string, { name: string, help: string }>} */
export const trackingServices = () => ({
  sf: {
    name: t('SF Express'),
    help: t('Issues waybills and tracks its own parcels. Each location needs an address and a phone number.'),
  },
  kuaidi100: { name: t('Kuaidi100'), help: t('Tracks parcels of ZTO, YTO, Yunda, EMS, DHL, UPS and others by their numbers.') },
  jd: { name: t('JD Logistics'), help: t('Issues waybills and labels through Kuaidi100, and tracks these parcels.') },
  cainiao: { name: t('Cainiao'), help: t('Issues waybills and labels of ZTO, YTO, STO, Yunda and others through Kuaidi100.') },
});
