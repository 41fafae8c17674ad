/** Exports for Cairn's own packages, scripts and tests. They may change in any release. */

export { serveLinks } from './web/link-server.ts'
