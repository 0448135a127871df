// The sentences for the shop's rejections.

import assert from 'node:assert/strict';
import { mock, test } from 'node:test';

// The clock of `format.js` would keep the process running.
mock.timers.enable({ apis: ['setInterval'] });
Object.assign(globalThis, { document: { documentElement: { lang: 'en' } } });
const { rejection } = await import('../lib/faults.js');

test('the reason of a rejection chooses its sentence', () => {
  for (const [code, reason, words] of [
    ['INVALID_TRANSITION', 'PAYMENT_NOT_DUE', 'no longer due'],
    ['INVALID_TRANSITION', 'GUEST', 'A guest can have neither'],
    ['INVALID_TRANSITION', 'NOTHING_TO_SHIP', 'Nothing can be shipped'],
    ['INVALID_TRANSITION', 'NO_ADDRESS', 'has no e-mail address'],
    ['INVALID_TRANSITION', 'NO_FAPIAO', 'no fapiao title'],
    ['DUPLICATE_EXTERNAL_ID', 'EMAIL_TAKEN', 'Another customer'],
    ['MAIL_UNAVAILABLE', 'GIFT_CODES', 'new code by e-mail'],
  ]) {
    assert.ok(rejection({ code, details: { reason } })?.includes(words), reason);
  }
  assert.equal(rejection({ code: 'INVALID_TRANSITION' }), undefined);
});
