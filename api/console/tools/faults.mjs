// Checks that every error which the API reports about a field has a key in `texts/en/errors.json`, and so a
// sentence for merchants. The messages are read from the source of the API and of the domain.
//
//   node tools/faults.mjs

import { readdirSync, readFileSync } from 'node:fs';
import { readTexts } from './sources.mjs';

const keys = new Set(Object.keys(readTexts('en', 'errors')));

/** The key of an `ErrorText`, or a fixed sentence that is passed to `wrong`. */
const REPORTED =
  /(?:ErrorText::new\(|\.wrong\(\s*[^;\n]*?\s*(?:"[A-Z_]+"|code),|let message =(?=[^;]*;\s*\w+\.wrong\())\s*"((?:\\.|[^"\\])*)"/gs;
/** The checks of rules also report plain texts. */
const PLAIN = /"((?:must|is|requires|another) (?:\\.|[^"\\])*)"/gs;
/** Parts of the error of a query parameter. The console writes its query strings itself. */
const OF_QUERIES = /^(a (list|comma-separated|(whole )?number|date|log index) |one of |some of |at most |1 to |1 for )| must be $/;
/** Faults of providers' keys. */
const OF_KEYS = /"((?:is|contains|does not belong|expired on) [^"]*)"/g;
const sources = [
  ['../../../actors/connectors/src/', OF_KEYS],
  ['../../src/', REPORTED],
  ['../../base/src/', REPORTED],
  ['../../subjects/', REPORTED],
  ['../../storefront/src/', REPORTED],
  ['../../../actors/domain/src/', REPORTED, 'check.rs'],
  ['../../base/src/forms/', PLAIN],
  ['../../subjects/pricing/', PLAIN],
  ['../../../actors/domain/src/pricing/rules/', PLAIN],
  ['../../subjects/content/src/languages/', PLAIN],
];
/** Messages that need no sentence, mostly of requests that the console never sends, by the name of their file. */
const elsewhere = {
  'accounts.rs': [/^must be customer or house$/],
  'annotations.rs': [/^to compare a version/],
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
  'body.rs': [/^must be (an IPv4|one of|an http or https URL)/, /^is only for (alipay|wechat)/, /^(the body is incomplete|invalid JSON)/],
  'bulk_changes.rs': [/^the (filter selects|failures of)/],
  'bulk_form.rs': [/^must not be sent together/, /^must have exactly one of/],
  'buyer_names.rs': [/^must be an id such as/, /which means the same/],
  'check.rs': [/^must be one of/],
  'fields.rs': [/^must be (a text|an object) or null$/, /^must have at most {max} keys$/, /^keys must have/],
  'files.rs': [/^name must have/],
  'filter.rs': [/ is no event type/],
  'headers.rs': [/^Max-Staleness/],
  'hosts.rs': [/^must be one of/],
  'id_token.rs': [/^is /],
  'inputs.rs': [/^must be a hash of 64/, /^must be the number of an order/, /^must have only ASCII/, /^cannot exist/],
  'invite_codes.rs': [/^is not a valid invite code/],
  'mod.rs': [/keeps its configuration/],
  'options.rs': [/^is only for (alipay|wechat)/, /^must be 3, 6 or 12/],
  'packed.rs': [/^the file is incomplete/],
  'payer_openid.rs': [/^has expired or is of/],
  'periods.rs': [/^provider must be/],
  'place.rs': [/^must have 1 to {max} orders/],
  'postal_address.rs': [/^must be a whole telephone/],
  'promotion_check.rs': [/^requires (needs_coupon|exactly one tier)/],
  'proof.rs': [/^index must be/],
  'purchase_body.rs': [/^is not a queue token/, /^is only for (placing|orders)/, /^must not be sent together/],
  'maintenance.rs': [/^must be one of/, /characters of A-Z a-z/],
  'query.rs': [/query parameter|which means the same/],
  'reader.rs': [/^must be one of/, /^must be an id/, /^expected/, /^unknown field/],
  'reading.rs': [/is no currency of/],
  'removals.rs': [/^must have a line, unless/],
  'report_scopes.rs': [/^must have 1 to {max} entries/, /^must be the code of a country or/, /^needs the permission reports:read/],
  'requests.rs': [/^must be one of/, /^must not be sent for wechat/],
  'routes.rs': [/^{name} is only for/],
  'safety.rs': [/^is only for the mode/, /^must be one of/],
  'settings.rs': [/^must be a country with a calling code/, /^must begin with wx/],
  'simulator.rs': [/^another promotion has/, /^must name only codes/],
  'sku_policies.rs': [/^is the bundle itself/],
  'sms.rs': [/^must be a (whole )?mobile number/],
  'staff_bodies.rs': [/^must be cash_on_delivery, /],
  'start.rs': [/^{question}/],
  'step_bodies.rs': [/^must have exactly one of/],
  'template.rs': [/^must be one of/, /^is not used by/],
  'webhooks.rs': [/^must be ACTIVE or PAUSED/],
  'wrappers.rs': [/^external_id allows/],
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
        .map(([, text]) => text.replace(/\\\n\s*/g, '').replaceAll('\\"', '"'))
        // Pointers, addresses and values alone are not messages.
        .filter(text => / /.test(text) && !/^(\/|https?:)/.test(text))
        .map(text => ({ file: path.split('/').at(-1), text })),
    ),
);
const missing = messages.filter(
  ({ file, text }) =>
    !keys.has(text) &&
    !OF_QUERIES.test(text) &&
    !elsewhere[/** @type {keyof typeof elsewhere} */ (file)]?.some(one => one.test(text)),
);
for (const { file, text } of missing) console.log(`missing  ${JSON.stringify(text)}   ${file}`);
console.log(`${messages.length - missing.length} errors of fields passed, ${missing.length} failed`);
process.exitCode = missing.length || !messages.length ? 1 : 0;
