// The steps about other services and the cluster. None of them makes a node call another host.

/** @typedef {import('./recorder.mjs').Recorder} Recorder */

/** @param {Recorder} tour */
export async function services(tour) {
  const { ids } = tour;
  // A disabled account is never called.
  const account = { name: 'Main account', public_url: 'https://shop.example.com', status: 'DISABLED' };
  const keys = { publishable_key: 'pk_test_xxxxxxxx', secret_key: 'sk_test_xxxxxxxx', webhook_secret: 'whsec_xxxxxxxx' };
  const stripe = await tour.create('createProviderAccount', 'provider_account_id', { provider: 'stripe', ...account, keys });
  await tour.call('changeProviderAccount', { options: { scenes: ['PAGE'] } });
  const tracker = { provider: 'kuaidi100', ...account, keys: { customer: 'XXXXXXXXXXXXXXXX', key: 'xxxxxxxxxxxx' } };
  await tour.create('createCarrierAccount', 'carrier_account_id', tracker);
  await tour.call('changeCarrierAccount', { name: 'Tracking of all parcels' });
  tour.describe('checkProviderAccount', { response: { accepted: true, unproven: ['CALLBACKS'] } });
  tour.describe('checkCarrierAccount', { response: { accepted: true, unproven: ['WAYBILLS'] } });

  const app = { name: 'Bank payments', url: 'https://pay.example.com/agora', capabilities: ['PAYMENTS'], status: 'DISABLED' };
  await tour.create('createApp', 'app_id', app);
  await tour.call('changeApp', { name: 'Online banking' });
  await tour.call('rotateAppSecret');
  const calls = ['payment.create', 'payment.query', 'payment.close', 'signature'].map(type => ({ type, fault: null }));
  tour.describe('checkApp', { response: { passed: true, calls } });
  await tour.create('createPaymentMethod', 'own_payment_method_id', { label: 'Online banking', app_id: ids.app_id });
  await tour.call('changePaymentMethod', { instructions: 'Continue at your bank.' });

  Object.assign(ids, { provider: 'stripe', account: stripe.callback_url.split('/').at(-1), carrier: 'kuaidi100' });
  const callback = { file: 'signed-event.json', type: 'application/json', text: '{"received":true}' };
  for (const name of ['receiveCallback', 'receiveCallbackByAlias']) tour.describe(name, callback);
  tour.describe('receiveCallbackOfCarrier', {
    ...callback,
    file: 'signed-form.txt',
    text: '{"result":true,"returnCode":"200","message":"成功"}',
  });
  const cashier = { type: 'text/html', text: '<!DOCTYPE html><meta http-equiv="refresh" content="0;url=/">' };
  tour.describe('getCashierPage', cashier);
  tour.describe('receiveCallbackOfBrowser', { ...cashier, file: 'signed-form.txt' });
  const tracking = await tour.call('getTracking');
  tour.describe('refreshTracking', { response: { ...tracking, service: 'kuaidi100', next_call_at: new Date().toISOString() } });

  const { id, order_no, updated_at, log_index } = tour.examples.createRefund.response;
  const letter = { id, kind: 'refund', lane: 'mock', order_no, failures: 12, last_error: 'no response within 10s', updated_at };
  ids.dead_letter_id = id;
  tour.describe('listDeadLetters', { response: { data: [letter], has_more: false, next_cursor: null, as_of_index: log_index } });
  tour.describe('redeliverDeadLetter', { response: { id, log_index: log_index + 1 } });
}

/** @param {Recorder} tour */
export async function cluster(tour) {
  const { ids } = tour;
  ids.name = (await tour.call('createBackup', { keep: 7 })).name;
  await tour.call('createSnapshot');
  for (const name of ['listBackups', 'listSnapshots']) delete tour.examples[name];
  const status = await tour.call('getClusterStatus');
  const [next, last] = status.members.filter((/** @type {any} */ one) => one.id !== status.leader);
  ids.id = String(last.id);
  const log = await tour.call('getNodeLog');
  tour.examples.getNodeLog.response = { ...log, lines: log.lines.slice(0, 2) };
  const silence = { rules: ['NodeLost'], label: 'node=2', duration: '2h', reason: 'A new disk' };
  await tour.create('createAlertSilence', 'alert_silence_id', silence);
  const update = { title: 'Card payments are failing', text: 'Our provider has an outage. Transfers work.', is_ongoing: true };
  await tour.create('createStatusUpdate', 'status_update_id', update);
  await tour.call('changeStatusUpdate', { is_ongoing: false });
  await tour.call('replaceAlertRouting', { disabled_rules: ['AccessChanged'] });
  const rules = await tour.call('listAlertRules');
  tour.examples.listAlertRules.response = { data: rules.data.slice(0, 2) };
  const alerts = await tour.call('getAlerts');
  ids.rule = alerts.data[0]?.rule ?? 'NodeLost';
  const acknowledged = alerts.data.slice(0, 1).map((/** @type {object} */ one) => ({ ...one, acknowledged: true }));
  tour.describe('acknowledgeAlert', { response: { ...alerts, data: acknowledged } });
  tour.describe('sendTestAlert', { response: { receivers: [{ id: 'pagerduty', name: 'PagerDuty', last_error: null }] } });
  await tour.readTheRest();
  await tour.call('deleteAlertSilence');
  await tour.call('deleteStatusUpdate');
  await tour.call('verifyBackup');
  await tour.call('setBackupSchedule', { keep_days: 60 });
  await tour.call('setFeedRetention', { keep: '90d' });
  await tour.call('checkFeedArchive', {});
  await tour.call('runBackupDrill');
  await tour.call('deleteBackup');
  const { name: backupName } = tour.ids;
  tour.ids.name = 'stock-count';
  await tour.call('setMaintenance', { reason: 'We are counting our stock.', duration: '30m' });
  await tour.call('getMaintenanceNotices');
  await tour.call('runSmokeTest');
  await tour.call('endMaintenance');
  tour.ids.name = backupName;
  await tour.call('finishUpgrade');
  await tour.call('reloadKeys');
  const keyring = await tour.call('chooseCipher', { cipher: 'AES_GCM' });
  const [old, fresh] = [keyring.keys[0].key_id, '5c1e07a9b3d2'];
  /** @type {(first: string, second: string, peer_keys: string[], next_step: string | null) => object} */
  const withKeys = (first, second, peer_keys, next_step) => ({
    ...keyring,
    keys: [
      { key_id: old, status: first },
      { key_id: fresh, status: second },
    ],
    nodes: keyring.nodes.map((/** @type {object} */ node) => ({
      ...node,
      peer_keys,
      key_in_use: first === 'IN_USE' ? old : fresh,
    })),
    next_step,
  });
  tour.describe('installKey', { response: withKeys('IN_USE', 'INSTALLED', [old, fresh], `run \`agora keys use ${fresh}\``) });
  const used = withKeys('REPLACED', 'IN_USE', [fresh], `run \`agora keys retire ${old}\``);
  tour.describe('useKey', { body: { key_id: fresh }, response: used });
  tour.describe('retireKey', { body: { key_id: old }, response: withKeys('RETIRED', 'IN_USE', [fresh], null) });
  const encrypting = keyring.nodes.map((/** @type {{ disk: object }} */ node) => ({
    ...node,
    disk: { ...node.disk, status: 'ENCRYPTING' },
  }));
  tour.describe('encryptDisks', { response: { ...keyring, nodes: encrypting } });
  await tour.call('verifyAuditChain');
  tour.ids.actor_id = (await tour.call('listActors', undefined, { query: { kind: 'order', limit: '2' } })).data[0].id;
  await tour.call('getActor');
  await tour.call('getReachability');
  await tour.call('getShopTime');
  await tour.call('confirmShopTime');
  const listed = (/** @type {string[]} */ ...numbers) => ({ count: numbers.length, numbers });
  const postdated = {
    from: '2027-04-10T09:40:12.000Z',
    to: '2027-03-01T09:40:12.000Z',
    orders: listed('1042', '1043'),
    unpaid_orders: listed('1043'),
    cancelled_orders: listed('1039'),
    invoices: listed('INV-2027-00031'),
    is_complete: true,
  };
  tour.describe('previewTimeReturn', { response: postdated });
  tour.describe('returnShopTime', { response: postdated });
  const bucket = { endpoint: 'http://localhost:9000', region: 'us-east-1', bucket: 'shop-backups', key_id: 'shop' };
  tour.describe('setBackupBucket', { body: { ...bucket, secret: 'not a real key' }, response: { has_new_key: false } });
  tour.describe('renewPublicCertificate', {
    response: { ...(await tour.call('getPublicCertificate')), status: 'ORDERING', renewal_requested: true },
  });
  await tour.call('correctAddress', { peer: last.peer, http: last.http });
  await tour.call('transferLeader', { to: next.id });

  const body = { id: 4, peer: 'n4:7401', http: 'n4:8081' };
  const withNew = (/** @type {string} */ role) => ({ ...status, members: [...status.members, { ...last, ...body, role }] });
  ids.id = '4';
  tour.describe('addMember', { body, response: withNew('learner') });
  tour.describe('promoteMember', { response: { ...withNew('follower'), voters: 4, voters_reached: 4, quorum: 3 } });
  const { lineage, last_log_index } = status;
  tour.describe('promoteStandby', {
    body: { confirm: true },
    response: { node: 4, lineage, last_log_index, last_entry_at: new Date().toISOString(), started: true },
  });
  tour.describe('removeMember', { response: status });
}
