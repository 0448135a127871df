// The steps about copies of products, bulk changes and unused pictures.

/** @param {import('./recorder.mjs').Recorder} tour */
export async function bulk(tour) {
  const copy = await tour.call('duplicateProduct', { title: 'Oolong, autumn harvest' });
  const body = { product_ids: [copy.id], change: { price: { by_bps: 1000, step_minor: 100, ending_minor: 99 } } };
  await tour.call('previewBulkChange', body);
  await tour.create('startBulkChange', 'bulk_change_id', body);
  await tour.until('getBulkChange', one => one.status === 'COMPLETED');
  await tour.call('cancelBulkChange');
  await tour.call('previewBulkChangeUndo');
  await tour.call('undoBulkChange');
  // No picture of the tour is a day old.
  tour.describe('deleteUnusedFiles', { status: 200, response: { files: 12, bytes: 5830114, has_more: false } });
  tour.describe('deleteFile', { status: 200, response: { files: 1, bytes: 48213, has_more: false } });
}
