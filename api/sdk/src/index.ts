export type * from './api.js';
export * from './client.js';
export * from './money.js';
export * from './signatures.js';
