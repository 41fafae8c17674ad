/** Entry point: the static assets of the web UI, and what the node shares with it to serve links. */

export { builtPage } from '#built'
export type { PageFile } from './file.ts'
export { LISTED_MAX, listPath, PAGE_ENTRIES } from './state/listing.ts'
export type * from './text/local-calls.ts'
export { ORIGINAL_BYTES_MAX } from './text/thumbnail.ts'
export { sentence } from './text/verdict.ts'
