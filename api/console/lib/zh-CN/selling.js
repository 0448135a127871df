// Simplified Chinese for promotions, coupons, prices, shipping, tax and payment.

export default {
};
