// E-mail addresses as buyers and staff see them.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { domainToASCII } from 'node:url';
import { readableEmail } from '../../browser/lib/email.js';

// shopware/shopware#5604, RainLoop/rainloop-webmail#1175, mailcow/mailcow-dockerized#1142
test('an international domain is shown in its own letters', () => {
  const german = ['müller.de', 'mail.wizmö.de', 'sascha-schröder.de', 'gröönlandhof.de', 'straße.de'];
  for (const domain of [...german, '例子.中国', 'お茶の店.jp', 'пример.рф', 'مثال.مصر', 'example.com'])
    assert.equal(readableEmail(`i***@${domainToASCII(domain)}`), `i***@${domain}`);
});

test('a domain that is invalid or mixes similar scripts stays in ASCII', () => {
  for (const domain of ['xn--pple-43d.com', 'xn--.de', 'xn--apple-.com', 'xn--99999999999a.de', 'xn--a_b.de', 'xn--a.de'])
    assert.equal(readableEmail(`ada@${domain}`), `ada@${domain}`);
  for (const text of ['', 'xn--mller-kva.de', 'xn--mller-kva@example.com']) assert.equal(readableEmail(text), text);
});
