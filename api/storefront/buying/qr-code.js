// The storefront's QR code is the console's.

export { QrCode } from '../../browser/components/qr-code.js';
