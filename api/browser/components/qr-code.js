// A QR code. It is black on white in the dark theme too, because some scanners read nothing else.

import { html } from '../lib/ui.js';
import { encode } from '../vendor/uqr.js';

/** @param {{ text: string, label: string }} props */
export function QrCode({ text, label }) {
  const { data, size } = encode(text, { ecc: 'M', border: 4 });
  const squares = data.flatMap((row, y) => row.map((isDark, x) => (isDark ? `M${x} ${y}h1v1h-1z` : '')));
  return html`
    <svg class="qr-code" viewBox=${`0 0 ${size} ${size}`} role="img" aria-label=${label} shape-rendering="crispEdges">
      <rect width=${size} height=${size} fill="white" />
      <path d=${squares.join('')} fill="black" />
    </svg>
  `;
}
