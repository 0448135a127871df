// The steps of consumers who withdraw from an order, and of staff who decide the unclear statements.

/** @param {import('./recorder.mjs').Recorder} tour */
export async function revocations(tour) {
  const { withdrawal } = await tour.call('getConsumerRules');
  if (!withdrawal) await tour.send('replaceConsumerRules', { withdrawal: { days: 7, return_days: 7 } });

  const statement = { name: 'Ada Lovelace', order_no: '1042', email: 'ada@example.org' };
  const declare = async () => {
    await tour.call('declareRevocation', statement, { key: '' });
    tour.ids.order_revocation_id = (await tour.call('listRevocations', undefined, { query: { open: '1', limit: 1 } })).data[0].id;
  };
  await declare();
  await tour.call('getRevocation');
  await tour.call('closeRevocation', { note: 'She ordered in another shop.' });

  // A cancelled order changes no further, so the other examples stay true.
  const earlier = tour.ids.order_no;
  const { order_no } = tour.examples.cancelOrder.response;
  await declare();
  await tour.call('acceptRevocation', { order_no });
  tour.ids.order_no = order_no;
  await tour.call('revokeOrder', {});
  tour.describe('confirmRevocation', { body: {}, status: 200, response: tour.examples.acceptRevocation.response });
  tour.describe('keepOrder', { body: {}, status: 200, response: tour.examples.closeRevocation.response });
  tour.ids.order_no = earlier;

  tour.ids.shortfall_id = (await tour.call('listShortfalls', undefined, { query: { status: 'OPEN', limit: 1 } })).data[0].id;
  await tour.call('getShortfall');
  await tour.call('acceptShortfall', { note: 'A regular customer.' });
}
