// Checks that every error which the API reports about a field has a key in `texts/en/errors.json`, and so a
// sentence for merchants. The messages are read from the source of the API and of the domain.
//
//   node tools/faults.mjs

import { readdirSync, readFileSync } from 'node:fs';
import { readTexts } from './sources.mjs';

const patterns = Object.keys(readTexts('en', 'errors'))
  .map(key => key.replace(/[.*+?^$()|[\]\\]/g, '\\$&').replace(/\{\w*\}/g, '.*'))
  .map(source => new RegExp(`^${source}$`));
const isKnown = (/** 'type {string} */ message) => patterns.some(pattern => pattern.test(message));

/** A formatted text, or a plain one that is passed to `wrong`. */
const FORMATTED =
  /(?:format_args!\(|\.wrong\(\s*[^;\n]*?\s*(?:"[A-Z_]+"|code),|let message =(?=[^;]*;\s*\w+\.wrong\())\s*"((?:\\.|[^"\\])*)"/gs;
/** The checks of rules also report plain texts. */
const PLAIN = /"((?:must|is|requires|another) (?:\\.|[^"\\])*)"/gs;
/** Faults of providers' keys. */
const OF_KEYS = /"((?:is|contains|does not belong|expired on) [^"]*)"/g;
const sources = [
  ['../../../actors/connectors/src/', OF_KEYS],
  ['../../src/', FORMATTED],
  ['../../base/src/', FORMATTED],
  ['../../subjects/', FORMATTED],
  ['../../storefront/src/', FORMATTED],
  ['../../../actors/domain/src/', FORMATTED, 'check.rs'],
  ['../../base/src/forms/', PLAIN],
  ['../../subjects/pricing/', PLAIN],
  ['../../../actors/domain/src/pricing/rules/', PLAIN],
  ['../../subjects/content/src/languages/', PLAIN],
];
/** Messages of requests that no page of the console sends, by the name of the file that has them. */
const elsewhere = {
  'accounts.rs': [/^must be customer or house$/],
  'bodies.rs': [
    /^must be one of/,
    /^is not (a medium|one of the service's)|^PREVIEW needs|cannot be sent through|^is only for EMAIL/,
    /^must not be .*: (staff confirm|begin such)/,
    /^needs (no account|lines)/,
    /^may only have the fields/,
    /^must be (an object|text in quotes)$/,
    /^must be cash_on_delivery or/,
    /^must have (exactly one of|one line with advised_at_index)/,
    /only for the type /,
    /^must (be a hash from|have a line, or|not be in the list twice)/,
  ],
  'body.rs': [/^must be (an IPv4|one of|an http or https URL)/, /^is only for (alipay|wechat)/],
  'bulk_form.rs': [/^must not be sent together/, /^must have exactly one of/],
  'buyer_names.rs': [/^must be an id such as/, /which means the same/],
  'check.rs': [/^must be one of/],
  'checks.rs': [/^must have only ASCII/, /^cannot exist/],
  'fields.rs': [/^must be (a text|an object) or null$/, /^must have at most 7 keys$/, /^keys must have/],
  'id_token.rs': [/^is /],
  'inputs.rs': [/^must be a hash of 64/, /^must be the number of an order/],
  'invite_codes.rs': [/^is not a valid invite code/],
  'options.rs': [/^is only for (alipay|wechat)/, /^must be 3, 6 or 12/],
  'payer_openid.rs': [/^has expired or is of/],
  'place.rs': [/^must have 1 to \d+ orders/],
  'postal_address.rs': [/^must be a whole telephone/],
  'promotion_check.rs': [/^requires (needs_coupon|exactly one tier)/],
  'purchase_body.rs': [/^is not a queue token/, /^is only for (placing|orders)/, /^must not be sent together/],
  'maintenance.rs': [/^must be one of/],
  'reader.rs': [/^must be one of/, /^must be an id/, /^expected/],
  'removals.rs': [/^must have a line, unless/],
  'report_scopes.rs': [/^must have 1 to \d+ entries/, /^must be the code of a country or/, /^needs the permission reports:read/],
  'requests.rs': [/^must be one of/, /^must not be sent for wechat/],
  'safety.rs': [/^is only for the mode/, /^must be one of/],
  'settings.rs': [/^must be a country with a calling code/, /^must begin with wx/],
  'simulator.rs': [/^another promotion has/, /^must name only codes/],
  'sku_policies.rs': [/^is the bundle itself/],
  'sms.rs': [/^must be a (whole )?mobile number/],
  'staff_bodies.rs': [/^must be cash_on_delivery, /],
  'step_bodies.rs': [/^must have exactly one of/],
  'template.rs': [/^must be one of/, /^is not used by/],
  'webhooks.rs': [/^must be ACTIVE or PAUSED/],
};

const read = path => readFileSync(new URL(path, import.meta.url), 'utf8');
const messages = sources.flatMap(([folder, pattern, onlyFile]) =>
  (onlyFile ? [onlyFile] : readdirSync(new URL(folder, import.meta.url), { recursive: true }))
    .map(name => String(name).replaceAll('\\', '/'))
    .filter(name => name.endsWith('.rs') && !/(^|\/)tests?(\/|\.rs)/.test(name))
    .flatMap(path =>
      [
        ...read(folder + path)
          .split('#[cfg(test)]')[0]
          .matchAll(pattern),
      ]
        // Joined lines, and an example for each value.
        .map(([, text]) => text.replace(/\\\n\s*/g, '').replace(/\{[^}]*\}/g, '7'))
        // Pointers, addresses and values alone are not messages.
        .filter(text => / /.test(text) && !/^(\/|https?:)/.test(text))
        .map(text => ({ file: path.split('/').at(-1), text })),
    ),
);
const missing = messages.filter(
  ({ file, text }) => !isKnown(text) && !elsewhere[/** @type {keyof typeof elsewhere} */ (file)]?.some(one => one.test(text)),
);
for (const { file, text } of missing) console.log(`missing  ${JSON.stringify(text)}   ${file}`);
console.log(`${messages.length - missing.length} errors of fields passed, ${missing.length} failed`);
process.exitCode = missing.length || !messages.length ? 1 : 0;
