// Writes api/browser/types.d.ts from the API's own description, so that pages are checked against what the server
// really sends.
//
//   node tools/types.mjs [--check]

import { generate, record } from './record.mjs';
import { namedTypes } from '../../sdk/schema-types.mjs';

generate('../browser/types.d.ts', namedTypes(record.components.schemas));
