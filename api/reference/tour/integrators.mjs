// The steps of a program that connects its own records.

/** @param {import('./recorder.mjs').Recorder} tour */
export async function integrators(tour) {
  await tour.call('createCustomer', { email: 'wholesale@example.com', name: 'Example Tea House', external_id: 'C-2001' });
  const numbers = { Order: 'SO-1042', Customer: 'C-2002', Product: 'P-310', Sku: 'M-3101', Shipment: 'DN-877', Refund: 'CN-54' };
  for (const [kind, external_id] of Object.entries(numbers)) {
    await tour.call(`annotate${kind}`, { external_id, metadata: { cost_centre: '4100' } });
    await tour.call(`get${kind}Annotation`);
  }
  for (const kind of ['Order', 'Shipment', 'Refund']) await tour.call(`change${kind}`, { metadata: { exported: 'yes' } });
}
