// The browser of a file of tests. Importing this module registers the hooks that close it, and that fail a
// test after which the browser has reported trouble.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, afterEach } from 'node:test';
import { chromium } from 'playwright-core';
import { email, home, password } from './shop.mjs';

const axe = readFileSync(new URL('../node_modules/axe-core/axe.min.js', import.meta.url), 'utf8');

export const PHONE = { viewport: { width: 390, height: 844 }, isMobile: true, hasTouch: true };

/** The profile, the tab and the reported errors of the latest visit. */
export let context,
  page,
  trouble = [];

// The whole Chromium builds a window for each profile and emulates a GPU, which doubles the time of a short test.
const executablePath = process.env.CHROMIUM ?? '/usr/bin/chromium-headless-shell';
const browser = await chromium.launch({ executablePath, args: ['--no-sandbox', '--disable-gpu'] });
after(() => browser.close());

/** Starts a browser profile for the shop at `origin`. Console errors, failed requests and requests to other hosts fail the test. */
export async function newProfile(options, origin) {
  const profile = await browser.newContext({ locale: 'en-GB', viewport: { width: 1440, height: 900 }, ...options });
  profile.on('page', one => {
    one.on('pageerror', error => trouble.push(String(error)));
    one.on('console', message => message.type() === 'error' && trouble.push(message.text()));
    one.on('request', request => request.url().startsWith(origin) || trouble.push(`asked another host: ${request.url()}`));
  });
  profile.setDefaultTimeout(20_000); // The node is an unoptimised build.
  return profile;
}

/** Replaces the profile of the latest visit. */
export async function visit(options = {}, path = '/console/', origin = home) {
  await context?.close();
  context = await newProfile(options, origin);
  trouble = [];
  page = await context.newPage();
  if (path) await page.goto(origin + path);
}

export async function signIn(who = email, secret = password) {
  await page.getByLabel('E-mail').fill(who);
  await page.getByLabel('Password', { exact: true }).fill(secret);
  await page.getByRole('button', { name: 'Sign in' }).click();
  await page.locator('.app').waitFor();
}

afterEach(async () => {
  await context?.close();
  assert.deepEqual(trouble, []);
});

/** Opens a page of the console, as a link does. */
export async function open(path) {
  await page.evaluate(hash => (location.hash = hash), path);
  // The previous page stays until the code of this one has loaded.
  const router = await page.evaluateHandle(() => import('/console/lib/router.js'));
  await page.waitForFunction(([{ route }, wanted]) => route.value.path === wanted, [router, path.split('?')[0]]);
  await page.locator('h1').first().waitFor();
  await page.waitForFunction(() => !document.querySelector(':is(.ghost, [aria-busy="true"]):not(.show *)'));
}
export const settled = () => page.locator('.table-box[aria-busy="false"]').first().waitFor();
export const dialog = () => page.getByRole('dialog');
export const said = text => page.getByRole('status').getByText(text).last().waitFor();

/** Loses the response to every request to a path from `act` on, until the page has given up and shows `failure`. */
export async function loseResponses(path, act, failure) {
  await page.clock.install();
  await page.route(`**/api/v2${path}`, route => route.fetch().then(() => route.abort()));
  await Promise.all([page.waitForEvent('requestfailed'), act()]);
  // Skips the pauses between the attempts.
  for (let seconds = 0; seconds < 60 && !(await failure.count()); seconds += 1) await page.clock.runFor(1_000);
  await failure.waitFor();
  await page.unrouteAll({ behavior: 'wait' });
}

/** Checks the page on display with axe, and that it does not scroll sideways. Needs a visit with `bypassCSP`. */
export async function assertAccessible(address, tab = page) {
  if (await tab.evaluate(() => !globalThis.axe)) await tab.evaluate(axe);
  // Text has less contrast while it fades in, and a bar or a toast may appear during the check.
  await tab.evaluate(() => {
    const still = new CSSStyleSheet();
    still.replaceSync('*, ::before, ::after { animation: none !important; transition: none !important }');
    document.adoptedStyleSheets.push(still);
  });
  const wide = await tab.evaluate(() => document.documentElement.scrollWidth - innerWidth);
  assert.ok(wide <= 0, `${address} is ${wide} pixels too wide`);
  const found = await tab.evaluate(async () =>
    (await globalThis.axe.run({ resultTypes: ['violations'] })).violations.map(one => `${one.id}: ${one.nodes[0].html}`),
  );
  assert.deepEqual(found, [], address);
}
