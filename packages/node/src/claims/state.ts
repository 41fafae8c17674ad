/** The parts that the stages of a claim's life share. `claims.ts` creates them. */
import type { Shell } from '../shell/shell.ts'
import type { ClaimedRoots } from './claimed-roots.ts'
import type { NameFallbacks } from './fallbacks.ts'
import type { ReferenceIndexes } from './reference-indexes.ts'
import type { ReplicaChanges } from './replica-changes.ts'
import type { TombstoneWriter } from './tombstones.ts'

export type ClaimsDeps = Pick<
  Shell,
  | 'siblings'
  | 'id'
  | 'home'
  | 'sleep'
  | 'network'
  | 'crypto'
  | 'claimer'
  | 'secrets'
  | 'trusted'
  | 'core'
  | 'store'
  | 'counters'
  | 'transport'
  | 'rpcHandlers'
  | 'uploads'
  | 'reads'
  | 'refs'
  | 'claims'
  | 'changed'
  | 'coreRequests'
  | 'dispatch'
  | 'during'
  | 'usable'
  | 'nameOf'
  | 'log'
>

export interface State {
  shell(): ClaimsDeps
  readonly claimedRoots: ClaimedRoots
  readonly fallbacks: NameFallbacks
  readonly tombstones: TombstoneWriter
  readonly indexes: ReferenceIndexes
  readonly replicaChanges: ReplicaChanges
}
