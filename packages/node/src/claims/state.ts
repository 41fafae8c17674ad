/** The parts that the stages of a claim's life share. `claims.ts` creates them. */
import type { Lru } from '@cairn/core'
import type { RefAccess } from '../shell/names.ts'
import type { Siblings } from '../shell/people.ts'
import type { Reads } from '../shell/reads.ts'
import type { Runtime } from '../shell/runtime.ts'
import type { Sleepers } from '../shell/sleep.ts'
import type { Uploads } from '../shell/uploads.ts'
import type { ClaimedRoots } from './claimed-roots.ts'
import type { NameFallbacks } from './fallbacks.ts'
import type { ReferenceIndexes } from './reference-indexes.ts'
import type { TombstoneWriter } from './tombstones.ts'
import type { DirectUploadsDeps } from './tree-claims.ts'

export interface ClaimsComponents extends Runtime {
  readonly siblings: Siblings
  readonly sleepers: Sleepers
  readonly uploads: Uploads
  readonly reads: Reads
  readonly refs: RefAccess
}

export interface ClaimsState {
  readonly shell: ClaimsComponents
  readonly claimedRoots: ClaimedRoots
  readonly fallbacks: NameFallbacks
  readonly tombstones: TombstoneWriter
  readonly indexes: ReferenceIndexes
  /** By the id of a name: the roots of its history at the last release that has ended all their claims. */
  readonly releasedHistories: Lru<string, readonly Uint8Array[]>
}

/** The state of the stages that are built on the direct uploads, which are built on the release. */
export interface ClaimingState extends ClaimsState {
  readonly shell: ClaimsComponents & DirectUploadsDeps
}
