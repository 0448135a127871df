// aiosmtpd receives and refuses the shop's mail, and Python parses it.

import assert from 'node:assert/strict';
import { afterEach, test } from 'node:test';
import { api, dir, home, send, start, until } from './shop.mjs';

const { lines } = start('python3', ['-W', 'ignore', 'mail_server.py', `${dir}/mail.crt`, `${dir}/mail.key`]);
const ports = await until('the mail server', () => lines[0]);
const SHOP = 'Zoë’s <b>茶';
await api('PATCH', '/settings', { public_url: home, name: SHOP });

const SENDER = 'Tee & Café, 春山';
const mailsTo = address => lines.filter(mail => mail.to?.includes(address));
const register = email => api('POST', '/auth/register', { email, name: 'Ada', password: 'a long enough password' });

let channel;
async function useServer(security, changes = {}) {
  const account = security === 'NONE' ? {} : { username: 'shop', password: 'pass wörd' };
  const server = { host: '127.0.0.1', port: String(ports[security]), security };
  const settings = { ...server, ...account, from_address: 'shop@example.com', from_name: SENDER, ...changes };
  await removeChannel();
  channel = await api('POST', '/notification-channels', { service: 'SMTP', name: 'Mail', settings });
}
async function removeChannel() {
  if (channel) await api('DELETE', `/notification-channels/${channel.id}`);
  channel = undefined;
}
afterEach(removeChannel);

/** Waits until the message to an address is no longer pending, and returns it. */
const outcome = address =>
  until('the outcome', async () => {
    const { data } = await api('GET', '/notifications?medium=EMAIL');
    return data.find(({ recipient, status }) => recipient === address && status !== 'PENDING');
  });

for (const security of ['NONE', 'STARTTLS', 'TLS']) {
  test(`a mail arrives as text and HTML with the security ${security}`, async () => {
    await useServer(security);
    const address = `${security.toLowerCase()}@example.com`;
    await register(address);
    const { is_encrypted, is_signed_in, headers, parts } = await until('the mail', () => mailsTo(address)[0]);
    assert.deepEqual([is_encrypted, is_signed_in], [security !== 'NONE', security !== 'NONE']);
    const { id, status } = await outcome(address);
    assert.deepEqual([status, headers['message-id']], ['SENT', `<${id}@example.com>`]);
    assert.equal(headers.from, `"${SENDER}" <shop@example.com>`);
    assert.deepEqual(Object.keys(parts), ['text/plain', 'text/html']);
    for (const text of [headers.subject, parts['text/plain']]) assert.ok(text.includes(SHOP), text);
    assert.match(parts['text/html'], /Zoë’s &lt;b&gt;茶/);
    const [link] = parts['text/plain'].match(/http:\S+#verify=\S+/);
    assert.ok(link.startsWith(home) && parts['text/html'].includes(`href="${link}"`), link);
  });
}

test('a mail is sent again after 4xx, and not to an unknown mailbox', async () => {
  await useServer('STARTTLS');
  for (const [address, expected, result, mails] of [
    ['busy@example.com', 'SENT', /^250/, 1],
    ['unknown@example.com', 'FAILED', /550 .*No such mailbox/, 0],
    ['welcome@example.com', 'SENT', /^250/, 1],
  ]) {
    await register(address);
    const message = await outcome(address);
    assert.equal(message.status, expected, address);
    assert.match(message.result, result);
    await until(`${mails} mails to ${address}`, () => mailsTo(address).length === mails);
  }
});

test('the check of a channel names what is wrong', async () => {
  for (const [security, changes, reason] of [
    ['STARTTLS', { password: 'wrong' }, /username and password: 535/],
    ['TLS', { username: undefined, password: undefined }, /530/],
    ['STARTTLS', { port: String(ports.NONE) }, /cannot encrypt/],
    ['TLS', { port: String(ports.STARTTLS) }, /cannot connect/],
    ['NONE', { port: String(ports.STARTTLS) }, /530 .*STARTTLS/],
  ]) {
    await useServer(security, changes);
    const { status, body } = await send('POST', `/notification-channels/${channel.id}/check`, { recipient: 'ada@example.com' });
    assert.equal(status, 502, JSON.stringify(body));
    assert.match(body.detail, reason);
  }
  assert.deepEqual(mailsTo('ada@example.com'), []);
});

test('a mail whose content is refused is tried again, because the account may be the cause', async () => {
  await useServer('STARTTLS');
  await register('filtered@example.com');
  const { result } = await until('the second failure', async () => {
    const { data } = await api('GET', '/notifications?status=PENDING');
    return data.find(({ recipient, failures }) => recipient === 'filtered@example.com' && failures > 1);
  });
  assert.match(result, /554 .*Looks like spam/);
});
