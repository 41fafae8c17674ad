/**
 * A running node: its runtime and its subsystems, in the order in which `../running.ts` constructs them. Only
 * the wiring and the API take all of it. A subsystem gets the components that it declares, and a function
 * declares the ports that it uses with `Pick`.
 */
import type { BulkServer } from '../net/bulk-server.ts'
import type { NodeClaims } from './claims.ts'
import type { Locks } from './locks.ts'
import type { Marks } from './marks.ts'
import type { NodeMirrors, NodeRefs } from './names.ts'
import type { Quotas, SiblingSearch, Siblings } from './people.ts'
import type { NetworkScrubs, Reads, TreeCache } from './reads.ts'
import type { Runtime } from './runtime.ts'
import type { Sleep, Sleepers } from './sleep.ts'
import type { ExternalAddresses } from './surroundings.ts'
import type { Uploads } from './uploads.ts'

export interface Shell extends Runtime {
  readonly siblings: Siblings
  readonly sleepers: Sleepers
  /** Only where each person owns their data: among friends, and in a public network. */
  readonly quotas: Quotas | undefined
  readonly treeCache: TreeCache
  readonly uploads: Uploads
  readonly reads: Reads
  readonly blockServer: BulkServer
  readonly sleep: Sleep
  readonly claims: NodeClaims
  readonly refs: NodeRefs
  readonly siblingSearch: SiblingSearch
  readonly locks: Locks
  readonly marks: Marks
  readonly mirrors: NodeMirrors
  readonly scrubs: NetworkScrubs
  readonly outside: ExternalAddresses
}
