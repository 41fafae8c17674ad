/** Exports for Cairn's own packages, scripts and tests. They may change in any release. */

export { type FirstStartSteps, serveFirstStart } from './first-start.ts'
export { assetOf } from './http/web-ui-assets.ts'
export { createWithDefaults } from './s3/bucket-defaults.ts'
export { serveLinks } from './web/link-server.ts'
