// The rules of the shop's country that came with the page.

/**
 * `tax_area` is null without a tax policy. In `postcode_countries`, a tax or a fee depends on the postcode.
 * @type {{ consumer: any, tax_area?: string[] | null, postcode_countries?: string[], untaxes_businesses?: boolean, judges_address?: boolean,
 *   rewards_sign_in?: boolean, needs_history?: boolean, prices_by_street?: boolean, collects_in_britain?: boolean }}
 */
export const shopRules = JSON.parse(document.querySelector('[data-rules]')?.getAttribute('data-rules') ?? '{"consumer":{}}');

/** A bill knows only the regular price. Where a reduction must refer to the prior price, it advertises no saving. */
export const showsSavings = !shopRules.consumer.prior_price_days;
