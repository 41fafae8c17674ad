/** Exports for Cairn's own packages, scripts and tests. They may change in any release. */

export type * from './text/local-calls.ts'
export { sentence } from './text/verdict.ts'
