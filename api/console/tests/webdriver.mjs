// Firefox and WebKit as Debian ships them. Playwright drives only its own builds of these, so this uses WebDriver.

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { Builder, Select, error } from 'selenium-webdriver';
import { waitForServer } from 'selenium-webdriver/http/util.js';
import { findFreePort } from 'selenium-webdriver/net/portprober.js';

const WAIT_MS = 30_000;
const STILL_MS = 300;
// A page that is being drawn again or is still moving causes these.
const PASSING = [error.StaleElementReferenceError, error.ElementClickInterceptedError, error.ElementNotInteractableError];

/** @typedef {{ command: string[], capabilities: object }} Engine */

/** @type {Record<string, Engine>} */
export const ENGINES = {
  Firefox: {
    command: [process.env.GECKODRIVER ?? 'geckodriver'],
    capabilities: {
      browserName: 'firefox',
      // Without names, it cannot reach its maker's services.
      'moz:firefoxOptions': { binary: '/usr/bin/firefox-esr', args: ['-headless'], prefs: { 'network.dns.disabled': true } },
    },
  },
  WebKit: { command: ['xvfb-run', '--auto-servernum', 'WebKitWebDriver'], capabilities: { browserName: 'MiniBrowser' } },
};

/**
 * Runs in the page. Returns the first element on display that has this name, within the dialog if one is open.
 * @param {string} selector @param {string} name @param {boolean} isWhole
 */
function findInPage(selector, name, isWhole) {
  const fits = (/** @type {string | null} */ text) => {
    const plain = (text ?? '').replace(/\s+/g, ' ').trim();
    return isWhole ? plain === name : plain.includes(name);
  };
  const names = (/** @type {HTMLInputElement} */ one) => [
    one.getAttribute('aria-label'),
    one.getAttribute('alt'),
    ...[one, ...(one.labels ?? [])].map(part => part.innerText),
    // A button's second line is its key.
    one.innerText.split('\n')[0],
  ];
  const all = (document.querySelector('dialog[open]') ?? document).querySelectorAll(selector);
  return [...all].find(one => (one.checkVisibility() || one.type === 'file') && !one.disabled && names(one).some(fits));
}

/** Starts a browser, which ends with the test. @param {import('node:test').TestContext} test @param {Engine} engine */
export async function start(test, { command: [program, ...words], capabilities }) {
  const port = await findFreePort('127.0.0.1');
  const server = spawn(program, [...words, `--port=${port}`], { detached: true, stdio: 'ignore' });
  await once(server, 'spawn');
  test.after(() => process.kill(-server.pid));

  const address = `http://127.0.0.1:${port}`;
  await waitForServer(address, WAIT_MS);
  const driver = await new Builder().usingServer(address).withCapabilities(capabilities).build();
  await driver.manage().window().setRect({ width: 1280, height: 900 });

  /** @param {string} selector @param {string} name @param {boolean} isWhole @param {(element: any) => unknown} [act] */
  async function use(selector, name, isWhole, act) {
    async function attempt() {
      const element = await driver.executeScript(findInPage, selector, name, isWhole);
      if (!element || !act) return element;

      // WebDriver clicks a position, so the element must have stopped moving.
      const top = () => driver.executeScript('return arguments[0].getBoundingClientRect().top', element);
      await driver.executeScript('arguments[0].scrollIntoView({ block: "center", behavior: "instant" })', element);
      const before = await top();
      await driver.sleep(STILL_MS);
      if (before !== (await top())) return null;

      await act(element);
      return element;
    }
    const shown = () => driver.executeScript('return document.body.innerText');
    await driver
      .wait(() => attempt().catch(cause => (PASSING.some(kind => cause instanceof kind) ? null : Promise.reject(cause))), WAIT_MS)
      .catch(async cause => Promise.reject(new Error(`cannot use "${name}" in:\n${await shown()}`, { cause })));
  }

  return {
    driver,
    see: (/** @type {string} */ text) => use('main, img', text, false),
    press: (/** @type {string} */ name) => use('button, a', name, true, one => one.click()),
    follow: (/** @type {string} */ text) => use('main a', text, false, one => one.click()),
    fill: (/** @type {string} */ label, /** @type {string} */ text) =>
      use('input, textarea', label, false, one => one.clear().then(() => one.sendKeys(text))),
    choose: (/** @type {string} */ label, /** @type {string} */ option) =>
      use('select', label, false, one => new Select(one).selectByVisibleText(option)),
    upload: (/** @type {string} */ file) => use('[type=file]', '', false, one => one.sendKeys(file)),
  };
}
