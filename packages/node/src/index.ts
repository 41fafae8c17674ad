/** The embeddable node: libp2p, the disk and timers carry out the core's decisions. */

export { blockBuffers, exportBlocks, verifySoon } from '@cairn/store'
export {
  CREDENTIALS_MAX,
  type CredentialStore,
  type CredentialStoreOptions,
  type CredentialWrite,
  createCredentialStore,
  isInMajority
} from './access/credential-store.ts'
export { createCredentialRegistry } from './access/registry.ts'
export { followSharedTokens } from './access/token-view.ts'
export { INLINE_FILE_BYTES_MAX } from './api/files.ts'
export type * from './api/index.ts'
export { toJson } from './base/json.ts'
export {
  type Budget,
  createSemaphore,
  type Release,
  type Semaphore,
  type SemaphoreOptions
} from './base/semaphore.ts'
export { optimizeLater } from './base/v8-tuning.ts'
export { VERSION } from './base/version.ts'
export { blocksIn } from './blocks/small-car.ts'
export * from './deprecated.ts'
export { createAccess } from './home/access.ts'
export {
  type HomeInfo,
  type Running,
  readHome,
  refuseOther,
  removeRunning,
  writeRunning
} from './home/home.ts'
export { verifier } from './home/identity.ts'
export { type Invite, inviteText, parseInvite } from './home/network.ts'
export { nameOf } from './home/node-names.ts'
export { inProcessClient } from './in-process/client.ts'
export { createNode } from './node.ts'
export { type RebuildOptions, rebuildHome } from './rebuild.ts'
export { type Loop, type LoopOptions, startLoop, type Timing } from './shell/loop.ts'
