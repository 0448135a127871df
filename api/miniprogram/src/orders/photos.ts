// The photos of an after-sales request or a review.

import { call } from '@/lib/api';
import { explainRefusal } from '@/lib/permissions';

export const PHOTOS_MAX = 9;

/** The platforms' own upload sends a form, but the shop takes the bytes alone. */
function bytesOf(filePath: string): Promise<ArrayBuffer> {
  return new Promise((done, fail) => {
    const success = ({ data }: { data: unknown }) => done(data as ArrayBuffer);
    if (BUILD.platform === 'web') uni.request({ url: filePath, responseType: 'arraybuffer', success, fail });
    else uni.getFileSystemManager().readFile({ filePath, success, fail });
  });
}

/** Returns the paths of the files, or none if the buyer has cancelled. */
export async function choosePhotos(count: number): Promise<string[]> {
  const chosen = await uni.chooseImage({ count, sizeType: ['compressed'] }).catch(explainRefusal);
  return chosen ? [chosen.tempFilePaths].flat().slice(0, count) : [];
}

/** Returns a function that gives the hashes of files. A repeated request uploads none again, and so keeps its key. */
export function photoUploader(
  route: 'POST /aftersales/photos' | 'POST /reviews/photos' = 'POST /aftersales/photos',
  hashes: Record<string, string> = {},
): (order_no: string, paths: string[]) => Promise<string[]> {
  return async (order_no, paths) => {
    for (const path of paths) {
      hashes[path] ??= (await call(route, { query: { order_no }, bytes: await bytesOf(path) })).hash;
    }
    return Array.from(new Set(paths.map(path => hashes[path])));
  };
}
