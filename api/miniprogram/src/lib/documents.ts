import { call, session } from './api';
import { t } from './texts';

/** Shows a file of the API in the platform's viewer, whose menu can save and forward it. */
export async function openDocument(path: string, fileType: 'pdf' | 'xlsx'): Promise<void> {
  // This renews an expired token, which a download cannot.
  await call('GET /me/profile');

  const header = { authorization: `Bearer ${session.value?.access_token}` };
  // Alipay reports no status.
  const { tempFilePath, statusCode = 200 } = await uni.downloadFile({ url: `${BUILD.url}/api/v2${path}`, header });
  if (statusCode !== 200) throw new Error(t('The download failed. Please try again later.'));

  const viewer = { filePath: tempFilePath, fileType, showMenu: true };
  await uni.openDocument(viewer);
}
