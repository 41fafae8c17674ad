/** Exports for Cairn's own packages, scripts and tests. They may change in any release. */

export { type CacheChange, type CacheTable, openCacheTable } from './cache-table.ts'
export { openOffline } from './export.ts'
