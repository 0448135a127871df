// The storefront's QR code is the shared one.

export { QrCode } from '../../browser/components/qr-code.js';
