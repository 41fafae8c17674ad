/** Exports for Cairn's own packages, scripts and tests. They may change in any release. Browser-safe. */

export { provenRoot, writerOf } from './names/put-metadata.ts'
