/** Rarely used calls, loaded lazily to keep the browser bundle small. */

export { blocksByUrl } from './download/by-url.ts'
export { digestsByCid, findByDigest, withDigests } from './download/digest-lookup.ts'
export { createStateLocks } from './names/locks.ts'
export { createMirrors } from './names/mirrors.ts'
export { withPlainNames } from './names/plain-status.ts'
export { retainedContentOf } from './names/retained-content.ts'
export { retainedRoots } from './names/retained-roots.ts'
export { safetyWithout, whatIf } from './names/what-if.ts'
export { eventsOf, fsck, importBucket, leave, proveDag, scrub, scrubNetwork } from './nodes/ndjson-calls.ts'
export { signInLink } from './nodes/sign-in.ts'
export { link } from './upload/link.ts'
export { share } from './upload/share.ts'
