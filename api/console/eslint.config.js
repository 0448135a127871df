// ESLint's recommended rules, for the console, the storefront, the API reference, their shared code and the examples. Paths are
// relative to the folder above, where `npm run lint` starts ESLint so that it reaches all of them.

import js from '@eslint/js';
import globals from 'globals';

export default [
  { ignores: ['browser/vendor/', '**/dist/'] },
  js.configs.recommended,
  // `const { cursor, ...rest } = query` names a field in order to leave it out.
  { rules: { 'no-unused-vars': ['error', { ignoreRestSiblings: true }] } },
  // Tests contain functions that run in the browser.
  { files: ['**/*.js', 'console/tests/*.mjs'], languageOptions: { globals: globals.browser } },
  { files: ['**/*.mjs'], languageOptions: { globals: globals.node } },
  // A mini program runs these too.
  {
    files: ['browser/lib/address-layout.js', 'browser/lib/text-forms.js'],
    rules: { 'no-restricted-globals': ['error', 'Intl', ...Object.keys(globals.browser)] },
  },
];
