/**
 * Constructs the subsystems of a node, each from the runtime and from those before it. Nothing here waits, so
 * no event reaches a node that is half constructed. README.md explains the cycles that remain.
 */
import type { CoreAction } from '@cairn/core'
import type { CairnNode } from './api/node.ts'
import { type Shutdown, stoppedError, withinLimit } from './base/shutdown.ts'
import { bulkServer } from './blocks/block-server.ts'
import { createReads } from './blocks/reads.ts'
import { openTreeCache, readsWithCache, uploadsWithCache } from './blocks/tree-cache.ts'
import { createUploads } from './blocks/uploads.ts'
import { findAdoptedUploads } from './claims/adopted-uploads.ts'
import { createNodeClaims } from './claims/claims.ts'
import { createMarks } from './fsck/mark-schedule.ts'
import { createClockSkewMonitor, measureClocks } from './health/clock-skew.ts'
import { createExternalAddresses } from './health/reachability.ts'
import { createNetworkScrubs } from './health/scrub-network.ts'
import type { MirrorFiles } from './home/mirror-files.ts'
import { isAmongFriends } from './home/network.ts'
import type { RefFiles } from './home/ref-files.ts'
import type { LockFile } from './locks/lock-file.ts'
import { createLocks } from './locks/locks.ts'
import { createNodeMirrors } from './names/mirrors.ts'
import { createNodeRefs } from './names/refs.ts'
import { createSiblingSearch } from './names/sibling-search.ts'
import { startTreeCacheEviction } from './names/tree-cache-eviction.ts'
import type { BulkServer } from './net/bulk-server.ts'
import { withQuotaGate } from './quota/gate.ts'
import { createQuotas } from './quota/quotas.ts'
import type { SavedAccounts } from './quota/saved-accounts.ts'
import { type OpenedResources, startRuntime } from './runtime.ts'
import type { LockedStates } from './shell/locks.ts'
import type { RefAccess } from './shell/names.ts'
import { offlineNodes } from './shell/node-list.ts'
import type { Siblings } from './shell/people.ts'
import type { Shell } from './shell/shell.ts'
import { createSleep } from './sleep/sleep.ts'
import type { SleepFiles } from './sleep/sleep-files.ts'
import { createSleepers } from './sleep/sleepers.ts'

/** What the subsystems have read from the data directory. */
export interface SubsystemFiles {
  siblings: Siblings
  sleep: SleepFiles
  refs: RefFiles
  mirrors: MirrorFiles
  /** Only among friends. */
  locks: LockFile | undefined
  accounts: SavedAccounts | undefined
  /** The names of the nodes that the last run knew. */
  nodeNames: ReadonlyMap<string, string | undefined>
}

interface ShellOptions {
  ending: Shutdown
  scrub: CairnNode['scrub']
  mayMapPorts: boolean
  perform(shell: Shell, action: CoreAction): void
  /** For fault injection. */
  wrapDispatch?: ((dispatch: Shell['dispatch']) => Shell['dispatch']) | undefined
}

export function startShell(resources: OpenedResources, files: SubsystemFiles, options: ShellOptions): Shell {
  const { ending, scrub, mayMapPorts, perform, wrapDispatch = (dispatch) => dispatch } = options
  const started = startRuntime(resources, {
    ending,
    savedNames: files.nodeNames,
    perform: (action) => perform(shell, action),
    onSummaries: (slots) => shell.sleep.onSummaries(slots)
  })
  const unaccounted = { ...started.runtime, dispatch: wrapDispatch(started.runtime.dispatch) }
  const { siblings } = files
  const { quotas, store } = createQuotas({ ...unaccounted, siblings }, files.accounts)
  const runtime = { ...unaccounted, store }
  const { home, network, log, nameOf } = runtime
  const laterRefs = forwardingTo(() => shell.refs)

  const sleepers = createSleepers({ ...runtime, siblings }, files.sleep)
  const clocks = createClockSkewMonitor({ nameOf, log, measure: () => measureClocks(runtime) })
  const treeCache = openTreeCache({
    home: home.path,
    log,
    isEnabled: () => isAmongFriends(network) || sleepers.isActive(),
    isAnyNodeOffline: () => offlineNodes(runtime).length > 0
  })
  const findAdopted = (ids: readonly string[]) => findAdoptedUploads({ ...runtime, refs: laterRefs }, ids)
  const ungated = uploadsWithCache(createUploads({ ...runtime, sleepers, clocks }, findAdopted), treeCache)
  const uploads = quotas === undefined ? ungated : withQuotaGate(ungated, quotas, runtime)
  const reads = readsWithCache(createReads({ ...runtime, sleepers }), treeCache)
  const blockServer = bulkServer({ ...runtime, quotas, reads })
  const sleep = createSleep({ ...runtime, siblings, sleepers, uploads, reads }, files.sleep)

  const claims = createNodeClaims({ ...runtime, siblings, sleepers, uploads, reads, refs: laterRefs })
  const laterLocks: LockedStates = { isLocked: (...args) => shell.locks.isLocked(...args) }
  const refs = createNodeRefs(
    { ...runtime, siblings, sleepers, uploads, reads, claims, locks: laterLocks },
    files.refs
  )
  const siblingSearch = createSiblingSearch({ ...runtime, siblings, quotas, refs })
  const locks = createLocks({ ...runtime, siblings, sleepers, quotas, reads, claims, refs }, files.locks)
  const marks = createMarks({ ...runtime, siblings, sleepers, quotas, uploads, reads, claims, refs, locks })
  const mirrors = createNodeMirrors({ ...runtime, siblings, reads, refs }, files.mirrors)
  const stopTreeCacheEviction = startTreeCacheEviction(
    { ...runtime, siblings, reads, claims, refs },
    treeCache
  )
  const scrubs = createNetworkScrubs(runtime, scrub)
  const outside = createExternalAddresses(runtime, mayMapPorts)

  ending.add(() => withinLimit(treeCache.table.close()))
  ending.add(() => withinLimit(uploads.journal.close()))
  ending.add(async () => {
    stopTreeCacheEviction()
    await started.stop()
    uploads.close(stoppedError())
    reads.close(stoppedError())
    claims.close()
    marks.close()
    refs.close(stoppedError())
    mirrors.close(stoppedError())
    for (const { reject } of runtime.coreRequests.values()) reject(stoppedError())
  })
  ending.add(outside.close)

  const shell: Shell = {
    ...runtime,
    siblings,
    sleepers,
    quotas,
    treeCache,
    uploads,
    reads,
    blockServer,
    sleep,
    claims,
    refs,
    siblingSearch,
    locks,
    marks,
    mirrors,
    scrubs,
    outside
  }
  return shell
}

/** The one cycle between subsystems: claims and uploads call the refs, which are built on them. */
function forwardingTo(refs: () => RefAccess): RefAccess {
  return {
    get: (...args) => refs().get(...args),
    list: (...args) => refs().list(...args),
    recordPage: (...args) => refs().recordPage(...args),
    finalEntry: (...args) => refs().finalEntry(...args),
    finalRecord: (...args) => refs().finalRecord(...args),
    finalRecords: (...args) => refs().finalRecords(...args),
    set: (...args) => refs().set(...args),
    raiseHorizon: (...args) => refs().raiseHorizon(...args),
    fenceUpload: (...args) => refs().fenceUpload(...args)
  }
}

/** The transport opens before the node that serves its blocks. @param server throws until then */
export function serverOnceRunning(server: () => BulkServer): BulkServer {
  return {
    receive: (...args) => server().receive(...args),
    fetchForwarded: async (entries, ...rest) =>
      (await server().fetchForwarded?.(entries, ...rest)) ?? entries,
    sizes: async (...args) => await server().sizes(...args),
    read: async (...args) => await server().read(...args),
    claims: async (...args) => await server().claims(...args)
  }
}
