import { confirm } from './page';
import { t } from './texts';

/** Alipay's error for a choice of photos that the user has cancelled. */
const CANCELLED = 11;

/** Handles a failed use of the album. After a refusal, the platforms never ask again, so this leads to the settings. */
export async function explainRefusal({ errMsg = '', error }: { errMsg?: string; error?: number }): Promise<undefined> {
  if (errMsg.includes('cancel') || error === CANCELLED) return;

  if (await confirm(t('No access to your photos. Allow it in the settings?'))) uni.openSetting({ fail() {} });
}
