/**
 * Garbage collection experiment for refs: the core's claim plans and its collector run in virtual time while
 * writers race and nodes fail. Each root stands for a tree that shares subtrees with others. Each block has
 * one register per claimant, as on a holder that gets every claim at once, and is deleted once all have
 * ended. Claims are made and ended in batches, so a crash leaves the rest undone.
 */
import {
  adoptedUploads,
  type BlockLink,
  bestRef,
  CairnError,
  type ClaimedBlocks,
  claimSequence,
  claimsToAbandon,
  claimsToEnd,
  claimsToMake,
  collectTrees,
  createMemoryIndex,
  enqueue,
  forkClaimsToMake,
  type LoggedRoot,
  type NameClaimer,
  outranks,
  pick,
  type ReferenceIndex,
  type RefRecord,
  refId,
  retainedTrees,
  startTask,
  suspend,
  type Task,
  type TreeClaims,
  toHex
} from '@cairn/core'
import { proposeAt, readRefAt } from '../cluster/refs.ts'
import { later } from '../cluster/state.ts'
import { hash256 } from '../engine/hash.ts'
import { feed, peerOf } from '../engine/simulation.ts'
import { addNode, type BlockGraph, leafOf, linksIn, markBlocks } from './block-graph.ts'
import { onImpossibleCount } from './collector-world.ts'
import { OF_WRITERS, type RefChaos } from './ref-chaos.ts'

/** Maximum duration of a tree walk, and of one batch of claims, ms. */
const WALK_MS = 2_000
const BATCH_MS = 500
const BATCHES = 4
/** Maximum duration of one I/O of the collector, ms. */
const IO_MS = 100
/** So small that a collection of these small trees takes several batches. */
const LIMITS = { readNodes: 4, bufferEntries: 16, windowBlocks: 16, batchBlocks: 8 }
/** Interval between checks for claims of abandoned updates, ms, as in the real node. */
const CHECK_MS = 20_000

/** Deliberate bugs that the checker must find. */
export type ClaimBug =
  | ('ends-ahead' | 'takes-old-for-claimed' | 'ends-retained-claims' | 'forgets-claim-log')
  /** Pins only: an upload's claims are mistaken for the pin's own. */
  | 'counts-on-uploads'

export interface RefLedger {
  /** The claims on each block, with one register for each claimant. */
  readonly blocks: Map<string, Map<string, { sequence: number; live: boolean; replicas: number }>>
  /** The claimed roots that each node has recorded on disk. */
  readonly logged: (readonly LoggedRoot[])[]
  tombstones: number
  readonly graph: BlockGraph
  /** Each node's reference counts, and the boot of the node in which a collection is using them. */
  readonly indexes: Map<number, { readonly index: ReferenceIndex; busyBoot: number | undefined }>
}

/** Adds the tree of a root to a graph. Its subtrees recur under other roots, which is the hard case. */
function addTree(graph: BlockGraph, root: Uint8Array): BlockLink {
  const n = (root[2] ?? 0) + 256 * (root[3] ?? 0)
  const node = (leaf: string, ...children: BlockLink[]) => addNode(graph, [leafOf(leaf), ...children])
  const five = (k: number) => node(`five ${k % 5}`, leafOf('all'))
  return node(`own ${n}`, node(`pair ${n >> 1}`, five(n >> 1)), node(`seven ${n % 7}`), five(n))
}

/** The blocks of a root, itself first. */
export function treeOf(root: Uint8Array): string[] {
  const graph: BlockGraph = new Map()
  return [...markBlocks(graph, [addTree(graph, root)])]
}

const treesOf = (roots: readonly Uint8Array[]): Set<string> => new Set(roots.flatMap(treeOf))

/** Claims are signed by the writers' key, as for pins in a private network. */
export const claimerAt = (node: number): NameClaimer => {
  const { owner: id } = OF_WRITERS
  return { self: peerOf(node), id, shared: true, parseCid: () => undefined }
}

/** Makes every member write the claims that the core plans. */
export function trackClaims(chaos: RefChaos, bug?: ClaimBug): RefLedger {
  const { cluster } = chaos
  const ledger: RefLedger = {
    blocks: new Map(),
    logged: cluster.nodes.map(() => []),
    tombstones: 0,
    graph: new Map(),
    indexes: new Map()
  }
  const { onRef } = cluster.refs
  cluster.refs.onHold = (node, record, propose) => {
    const { refs } = cluster.cores[node] as (typeof cluster.cores)[0]
    const last = bestRef(refs, record.id)
    const holding = claimsToMake(claimerAt(node), record, last, ledger.logged[node] ?? [])
    if (holding === undefined || (bug === 'counts-on-uploads' && last?.root !== undefined)) return propose()
    if (bug !== 'forgets-claim-log') ledger.logged[node] = holding.logged
    const past = record.history.flatMap(({ root }) => root ?? [])
    const except = bug === 'takes-old-for-claimed' ? [...holding.except, ...past] : holding.except
    claim(chaos, ledger, node, { claims: { ...holding, except }, done: () => propose() })
  }
  cluster.refs.onRef = (node, action) => {
    onRef(node, action)
    if (action.type === 'claim-forks') {
      const holding = forkClaimsToMake(claimerAt(node), action, ledger.logged[node] ?? [])
      if (holding !== undefined) ledger.logged[node] = holding.logged
      claimAll(chaos, ledger, node, holding === undefined ? [] : [holding], () => {
        feed(cluster, node, { type: 'forks-claimed', id: action.best.id, complete: true })
      })
    }
    if (action.type !== 'collect-ref') return
    const { record, expired, id } = action
    const ends = claimsToEnd(claimerAt(node), record, expired).map((claims) => planted(claims, bug))
    const done = (failed: boolean) =>
      feed(cluster, node, { type: 'ref-collected', id, hash: record.hash, expired, failed })
    whenFinal(chaos, node, record, (isFinal) =>
      isFinal ? claimAll(chaos, ledger, node, ends, done) : done(true)
    )
  }
  const check = (): void => {
    for (const [node, { up }] of cluster.nodes.entries()) if (up) releaseAbandoned(chaos, ledger, node)
    enqueue(cluster.queue, cluster.nowMs + CHECK_MS, check)
  }
  enqueue(cluster.queue, cluster.nowMs + CHECK_MS, check)
  return ledger
}

/** Confirms a committed record, as a node does before it releases blocks. */
function whenFinal({ cluster }: RefChaos, node: number, record: RefRecord, done: (isFinal: boolean) => void) {
  later(cluster, node, 0, () =>
    proposeAt(cluster, node, { record, isOwn: false, isCommitted: true }, ({ outcome }) =>
      later(cluster, node, 0, () => done(outcome.type === 'acknowledged'))
    )
  )
}

function planted(claims: TreeClaims, bug: ClaimBug | undefined): TreeClaims {
  const { sequence, except } = claims
  if (bug === 'ends-ahead') return { ...claims, sequence: sequence + 1_000 }
  return bug === 'ends-retained-claims' ? { ...claims, except: except.slice(0, 1) } : claims
}

/** Ends a member's claims for abandoned or long-superseded updates. */
function releaseAbandoned(chaos: RefChaos, ledger: RefLedger, node: number): void {
  if (ledger.logged[node]?.length === 0) return
  const id = refId(OF_WRITERS, hash256)
  readRefAt(chaos.cluster, node, { id, latest: false }, ({ best, forks }) => {
    if (best === undefined) return
    const entry = { best: best.record, forks: forks.map(({ record }) => record) }
    const delegates = pick(chaos.random, 2) === 0
    const { tombstones, remaining } = claimsToAbandon(
      claimerAt(node),
      entry,
      ledger.logged[node] ?? [],
      delegates
    )
    const released = (ledger.logged[node] ?? []).filter((one) => !remaining.includes(one))
    const done = (failed: boolean): void => {
      if (!failed) ledger.logged[node] = (ledger.logged[node] ?? []).filter((one) => !released.includes(one))
    }
    if (released.length === 0) return
    whenFinal(chaos, node, best.record, (isFinal) => {
      if (isFinal) collect(chaos, ledger, node, { claims: tombstones, done })
    })
  })
}

/** Makes the claims for several roots, one after the other. */
export function claimAll(
  chaos: RefChaos,
  ledger: RefLedger,
  node: number,
  [first, ...rest]: readonly TreeClaims[],
  done: (failed: boolean) => void
): void {
  const next = (failed: boolean) => (failed ? done(true) : claimAll(chaos, ledger, node, rest, done))
  if (first === undefined) done(false)
  else (first.live ? claim : collect)(chaos, ledger, node, { claims: first, done: next })
}

interface ClaimJob {
  readonly claims: TreeClaims
  done(failed: boolean): void
}

/** Runs the collector. If the member dies, the rest is left undone, and its index is as last written. */
function collect({ cluster, random }: RefChaos, ledger: RefLedger, node: number, job: ClaimJob): void {
  const { claims } = job
  const { graph } = ledger
  const [released, retained] = [claims.roots, claims.except].map((roots) =>
    roots.map((root) => addTree(graph, root))
  ) as [BlockLink[], BlockLink[]]
  const io = <T>(perform: () => T): Task<T> =>
    suspend((resolve) => later(cluster, node, pick(random, IO_MS), () => resolve(perform())))
  const isDeleted = (key: string) => ledger.blocks.has(key) && !isClaimed(ledger, key)
  const read = (link: BlockLink) =>
    isDeleted(link.key) ? new CairnError('NO_PROVIDER', 'not found') : linksIn(graph, link)
  const isTombstoned = (key: string) => ledger.blocks.get(key)?.get(claimantOf(claims))?.live === false
  const blocks: ClaimedBlocks = {
    links: (links) => io(() => links.map(read)),
    areTombstoned: (keys) => io(() => keys.map(isTombstoned)),
    isLost: ({ key }) => io(() => isDeleted(key)),
    tombstone: (keys) => io(() => write(ledger, keys, claims))
  }
  // A real node would wait for its other collection.
  const boot = cluster.nodes[node]?.boot
  const stored = ledger.indexes.get(node)
  const own = stored && stored.busyBoot !== boot ? stored : { index: createMemoryIndex(), busyBoot: boot }
  own.busyBoot = boot
  if (stored === undefined) ledger.indexes.set(node, own)
  const finish = (failed: boolean): void => {
    own.busyBoot = undefined
    job.done(failed)
  }
  startTask(
    collectTrees(
      { released, retained, isDamaged: false },
      { blocks, index: own.index, limits: LIMITS, onImpossibleCount }
    ),
    () => finish(false),
    (error) => {
      if (!CairnError.is(error)) throw error
      finish(true)
    }
  )
}

/** Writes claims in several batches. If the member dies, the rest is left undone. */
function claim(
  { cluster, random }: RefChaos,
  ledger: RefLedger,
  node: number,
  { claims, done }: ClaimJob
): void {
  const except = treesOf(claims.except)
  const blocks = [...treesOf(claims.roots)].filter((block) => !except.has(block))
  const size = Math.ceil(blocks.length / BATCHES)
  let waitMs = pick(random, WALK_MS)
  for (let at = 0; at < blocks.length; at += size) {
    waitMs += pick(random, BATCH_MS)
    later(cluster, node, waitMs, () => write(ledger, blocks.slice(at, at + size), claims))
  }
  later(cluster, node, waitMs, () => done(false))
}

function claimantOf({ kind, id }: TreeClaims): string {
  return `${kind} ${id}`
}

function write(ledger: RefLedger, blocks: readonly string[], claims: TreeClaims): void {
  const { sequence, live, replicas } = claims
  if (!live) ledger.tombstones += blocks.length
  for (const block of blocks) {
    const registers = ledger.blocks.getOrInsertComputed(block, () => new Map())
    const known = registers.get(claimantOf(claims))
    const next = { sequence, live, replicas }
    if (known === undefined || outranks(next, known)) registers.set(claimantOf(claims), next)
  }
}

/** Whether one of these claimants has a live claim on the block. By default, any claimant. */
function isClaimed({ blocks }: RefLedger, block: string, by?: readonly string[]): boolean {
  const registers = [...(blocks.get(block) ?? [])]
  return registers.some(([claimant, { live }]) => live && by?.includes(claimant) !== false)
}

/** The blocks that the latest acknowledged record keeps, and that no claim for it protects. */
export function unclaimed(chaos: RefChaos, ledger: RefLedger): string[] {
  const best = latest(chaos)
  if (best === undefined) return []
  const entry = `${best.sequence} ${toHex(best.root ?? new Uint8Array())}`
  const { uploads, hasOwnClaims } = adoptedUploads(best, claimerAt(0).id)
  const own = [...uploads.map((id) => `upload ${id}`), ...(hasOwnClaims ? [`ref ${best.id}`] : [])]
  return [...treesOf(retainedTrees(best, claimerAt(0)))]
    .filter((block) => !isClaimed(ledger, block, own))
    .map((block) => `${block} of ${entry} is not claimed`)
}

export function latest({ signed, acknowledged }: RefChaos): RefRecord | undefined {
  const all = [...acknowledged].flatMap((hash) => signed.get(hash) ?? [])
  return all.reduce<RefRecord | undefined>(
    (best, one) => (best === undefined || claimSequence(one) > claimSequence(best) ? one : best),
    undefined
  )
}

/** Blocks that are still claimed although the latest record does not keep them. */
export function garbage(chaos: RefChaos, ledger: RefLedger): string[] {
  const best = latest(chaos)
  const retained = best === undefined ? new Set<string>() : treesOf(retainedTrees(best, claimerAt(0)))
  return [...ledger.blocks.keys()].filter((block) => isClaimed(ledger, block) && !retained.has(block))
}
