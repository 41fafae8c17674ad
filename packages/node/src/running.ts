/** Wiring of the event loop and the subsystems into the `Shell` of a running node. */
import { cidOfKey } from '@cairn/blocks'
import { type BlockKey, CairnError, type CoreAction, isError, trustedHeaders } from '@cairn/core'
import type { CairnNode } from './api/node.ts'
import { asCairnError } from './base/errors.ts'
import { type Shutdown, withinLimit } from './base/shutdown.ts'
import { sumSecret } from './blocks/fingerprint-scheme.ts'
import { createReads } from './blocks/reads.ts'
import { FRIENDS_SURPLUS_SHARE, startSummaries } from './blocks/slot-summaries.ts'
import { openTreeCache, readsWithCache, uploadsWithCache } from './blocks/tree-cache.ts'
import { createUploads } from './blocks/uploads.ts'
import { listAdoptedUploads } from './claims/adopted-uploads.ts'
import { createNodeClaims } from './claims/claims.ts'
import { createMarks } from './fsck/mark-schedule.ts'
import { createClockSkewMonitor, measureClocks } from './health/clock-skew.ts'
import { createExternalAddresses } from './health/reachability.ts'
import { createNetworkScrubs } from './health/scrub-network.ts'
import type { Claimer } from './home/claim-signer.ts'
import type { MirrorFiles } from './home/mirror-files.ts'
import { isAmongFriends } from './home/network.ts'
import { nameOf } from './home/node-names.ts'
import type { RefFiles } from './home/ref-files.ts'
import { createNodeMirrors } from './names/mirrors.ts'
import { createNodeRefs } from './names/refs.ts'
import { startTreeCacheSweeps } from './names/tree-cache-sweep.ts'
import { createSend } from './net/send.ts'
import { withQuotas } from './quota/quotas.ts'
import type { SavedAccounts } from './quota/saved-accounts.ts'
import { countControlMessage, countingTransport } from './shell/counters.ts'
import { explainingExclusion } from './shell/exclusion.ts'
import { monotonicMs, startLoop } from './shell/loop.ts'
import { offlineNodes } from './shell/node-list.ts'
import type { Shell } from './shell/shell.ts'

/** Cache size for verified claim headers, 100 bytes each. A repair meets those of all puts, in slot order. */
const TRUSTED_HEADERS_MAX = 32_768
/** Minimum interval between reports of foreground traffic to the core, ms. Each report lasts longer. */
const SERVED_MS = 250

/** The message of all work that a shutdown interrupts. */
export const STOPPED = 'this node has stopped'

export interface ShellParts
  extends Pick<
    Shell,
    | 'rpcHandlers'
    | 'secrets'
    | 'siblings'
    | 'core'
    | 'crypto'
    | 'counters'
    | 'home'
    | 'egress'
    | 'setUploadRate'
    | 'network'
    | 'compression'
    | 'minCopies'
    | 'privateNetwork'
    | 'store'
    | 'transport'
    | 'events'
    | 'log'
    | 'damage'
    | 'wallClock'
    | 'losses'
    | 'sleep'
    | 'locks'
  > {
  scrub: CairnNode['scrub']
  /** The names of the nodes that the last run knew. */
  savedNames: ReadonlyMap<string, string | undefined>
  savedAccounts: SavedAccounts | undefined
  mayMapPorts: boolean
  ending: Shutdown
  claimer: Claimer
  refFiles: RefFiles
  mirrorFiles: MirrorFiles
  perform(shell: Shell, action: CoreAction): void
  getShell(): Shell
}

/** Starts the event loop and the subsystems, and registers their shutdown. */
export function runningShell({
  ending,
  getShell,
  refFiles,
  mirrorFiles,
  perform,
  scrub,
  savedNames,
  savedAccounts,
  mayMapPorts,
  ...parts
}: ShellParts): Shell {
  const { core, home, store, transport, counters, log } = parts
  const treeCache = openTreeCache({
    home: home.path,
    log,
    isEnabled: () => isAmongFriends(parts.network) || getShell().sleep.isActive(),
    isAnyNodeOffline: () => offlineNodes(parts).length > 0
  })
  const stopTreeCacheSweeps = startTreeCacheSweeps(getShell, treeCache)
  ending.add(() => withinLimit(treeCache.table.close()))
  const listAdopted = () => listAdoptedUploads(getShell())
  const uploads = uploadsWithCache(createUploads(getShell, home.path, listAdopted), treeCache)
  const reads = readsWithCache(createReads(getShell), treeCache)
  const refs = explainingExclusion(createNodeRefs(getShell, refFiles), getShell)
  const claims = createNodeClaims(getShell, home.path)
  const marks = createMarks(getShell, parts)
  const mirrors = createNodeMirrors(getShell, mirrorFiles)
  const coreRequests: Shell['coreRequests'] = new Map()
  const tasks = new Set<Promise<unknown>>()
  const stopped = (): CairnError =>
    new CairnError('UNREACHABLE', STOPPED, { hint: 'use another node, or restart this one' })
  const settled = async (): Promise<void> => void (await Promise.allSettled([...tasks]))
  const loop = startLoop(core, {
    perform: (action) => perform(getShell(), action),
    failed(error) {
      log('error', `stopped: ${isError(error) ? error.stack : String(error)}`)
      ending.fail(asCairnError(error))
    }
  })
  const secret = sumSecret(parts.network)
  const options = () => ({ scheme: core.reconciler.scheme, secret })
  const surplusShare = isAmongFriends(parts.network) ? FRIENDS_SURPLUS_SHARE : undefined
  const onStoreEvent: Shell['dispatch'] = (event) => {
    loop.dispatch(event)
    if (event.type === 'summaries') parts.sleep.onSummaries(event.summaries.map(({ slot }) => slot))
  }
  const summaries = startSummaries(store, onStoreEvent, log, { options, surplusShare })
  ending.add(() => withinLimit(uploads.journal.close()))
  ending.add(async () => {
    loop.stop()
    stopTreeCacheSweeps()
    await summaries.stop()
    uploads.close(stopped())
    reads.close(stopped())
    claims.close()
    marks.close()
    refs.close(stopped())
    mirrors.close(stopped())
    for (const { reject } of coreRequests.values()) reject(stopped())
  })
  const outside = createExternalAddresses(getShell, mayMapPorts)
  ending.add(outside.close)
  return {
    outside,
    ...parts,
    id: home.identity.id,
    reads,
    treeCache,
    ...withQuotas(getShell, { ...parts, uploads }, savedAccounts),
    transport: countingTransport(transport, counters),
    send: createSend({
      send(to, bytes, message) {
        countControlMessage(counters, message, bytes.length)
        transport.send(to, bytes)
      },
      log,
      nowMs: monotonicMs
    }),
    clocks: createClockSkewMonitor({
      nameOf: (peer) => getShell().nameOf(peer),
      log,
      measure: () => measureClocks(getShell())
    }),
    refs,
    claims,
    marks,
    mirrors,
    coreRequests,
    drained: settled,
    scrubs: createNetworkScrubs(getShell, scrub),
    trusted: trustedHeaders(TRUSTED_HEADERS_MAX),
    dispatch: loop.dispatch,
    eventsProcessed: loop.taken,
    recordForeground: throttled(SERVED_MS, () => loop.dispatch({ type: 'served' })),
    changed: summaries.changed,
    expediteSummaries: summaries.hasten,
    beforeCompare: summaries.compared,
    summariesDelivered: summaries.flush,
    during(work) {
      tasks.add(work)
      const forget = (): void => void tasks.delete(work)
      work.then(forget, forget)
      return work
    },
    usable() {
      if (ending.hasStarted()) throw stopped()
    },
    nameOf: (peer) =>
      core.membership.table.known.get(peer)?.member.name ??
      parts.privateNetwork?.gatekeeper.admission().ledger.rotations.find(({ body }) => body.target === peer)
        ?.body.name ??
      core.membership.joining.remembered.get(peer)?.name ??
      savedNames.get(peer) ??
      nameOf(peer),
    fail: ending.fail
  }
}

function throttled(ms: number, act: () => void): () => void {
  let lastMs = Number.NEGATIVE_INFINITY
  return () => {
    const nowMs = monotonicMs()
    if (nowMs < lastMs + ms) return
    lastMs = nowMs
    act()
  }
}

type DamageDeps = Pick<Shell, 'network' | 'damage' | 'events' | 'dispatch' | 'changed'>

/** Reports a corrupt replica, so that the core repairs it and updates its slot's summary. */
export function reportLostBlock(shell: DamageDeps, key: BlockKey, replicas = shell.network.replicas): void {
  shell.damage.found(key, replicas)
  shell.dispatch({ type: 'lost', key, replicas })
  shell.changed()
  const reason = 'the copy on this disk was damaged and will be fetched again'
  shell.events.emit({ type: 'block-lost', cid: cidOfKey(key, 'raw'), reason, atMs: Date.now() })
}

/** Records a block salvaged from a lost file, so that the operator learns of the disk fault. */
export function reportSalvaged(shell: DamageDeps, key: BlockKey): void {
  shell.damage.found(key, shell.network.replicas)
}
