/**
 * Garbage collection experiment for refs: the core's claim plans run in virtual time while writers race and
 * nodes fail. Each root stands for a tree that shares some blocks with others. Each block has one register
 * per claimant, as on a holder that gets every claim at once. Claims are made and ended in batches, so a
 * crash leaves the rest undone.
 */
import {
  adoptedUploads,
  bestRef,
  claimSequence,
  enqueue,
  keptTrees,
  type LoggedRoot,
  type NameClaimer,
  outranks,
  pick,
  type RefRecord,
  refId,
  type TreeClaims,
  toGiveUp,
  toHex,
  toHold,
  toHoldForks,
  toLetGo
} from '@cairn/core'
import { readRefAt } from '../cluster/refs.ts'
import { later } from '../cluster/state.ts'
import { hash256 } from '../engine/hash.ts'
import { feed, peerOf, runTo } from '../engine/simulation.ts'
import { OF_WRITERS, type RefChaos } from './ref-chaos.ts'

/** Maximum duration of a tree walk, and of one batch of claims, ms. */
const WALK_MS = 2_000
const BATCH_MS = 500
const BATCHES = 4
/** Interval between checks for claims of abandoned updates, ms, as in the real node. */
const CHECK_MS = 20_000

/** Deliberate bugs that the checker must find. */
export type ClaimBug =
  | ('ends-ahead' | 'takes-old-for-claimed' | 'ends-retained-claims' | 'forgets-claim-log')
  /** Pins only: an upload's claims are mistaken for the pin's own. */
  | 'counts-on-uploads'

export interface RefLedger {
  /** The claims on each block, with one register for each claimant. */
  readonly blocks: Map<string, Map<string, { sequence: number; live: boolean }>>
  /** The claimed roots that each node has recorded on disk. */
  readonly logged: (readonly LoggedRoot[])[]
  /** The number of tombstones written. */
  tombstones: number
}

/** The blocks of a root. Some recur under other roots, which is the hard case. */
export function treeOf(root: Uint8Array): string[] {
  const n = (root[2] ?? 0) + 256 * (root[3] ?? 0)
  return [`own ${n}`, `pair ${n >> 1}`, `seven ${n % 7}`, `five ${n % 5}`, 'all']
}

const treesOf = (roots: readonly Uint8Array[]): Set<string> => new Set(roots.flatMap(treeOf))

/** Claims are signed by the writers' key, as for pins in a private network. */
export const claimerAt = (node: number): NameClaimer => {
  return { self: peerOf(node), id: OF_WRITERS.owner, shared: true, parseCid: () => undefined }
}

/** Makes every member write the claims that the core plans. */
export function trackClaims(chaos: RefChaos, bug?: ClaimBug): RefLedger {
  const { cluster } = chaos
  const ledger: RefLedger = { blocks: new Map(), logged: cluster.nodes.map(() => []), tombstones: 0 }
  const { onRef } = cluster.refs
  cluster.refs.onHold = (node, record, propose) => {
    const { refs } = cluster.cores[node] as (typeof cluster.cores)[0]
    const last = bestRef(refs, record.id)
    const holding = toHold(claimerAt(node), record, last, ledger.logged[node] ?? [])
    if (holding === undefined || (bug === 'counts-on-uploads' && last?.root !== undefined)) return propose()
    if (bug !== 'forgets-claim-log') ledger.logged[node] = holding.logged
    const past = record.history.flatMap(({ root }) => root ?? [])
    const except = bug === 'takes-old-for-claimed' ? [...holding.except, ...past] : holding.except
    claim(chaos, ledger, node, { claims: { ...holding, except }, done: propose })
  }
  cluster.refs.onRef = (node, action) => {
    onRef(node, action)
    if (action.type === 'claim-forks') {
      const holding = toHoldForks(claimerAt(node), action, ledger.logged[node] ?? [])
      if (holding !== undefined) ledger.logged[node] = holding.logged
      claimAll(chaos, ledger, node, holding === undefined ? [] : [holding], () => {
        feed(cluster, node, { type: 'forks-claimed', id: action.best.id, complete: true })
      })
    }
    if (action.type !== 'collect-ref') return
    const { record, expired, id } = action
    const ends = toLetGo(claimerAt(node), record, expired).map((claims) => planted(claims, bug))
    claimAll(chaos, ledger, node, ends, () => {
      feed(cluster, node, { type: 'ref-collected', id, hash: record.hash, expired, failed: false })
    })
  }
  const check = (): void => {
    for (const [node, { up }] of cluster.nodes.entries()) if (up) giveUp(chaos, ledger, node)
    enqueue(cluster.queue, cluster.nowMs + CHECK_MS, check)
  }
  enqueue(cluster.queue, cluster.nowMs + CHECK_MS, check)
  return ledger
}

function planted(claims: TreeClaims, bug: ClaimBug | undefined): TreeClaims {
  const { sequence, except } = claims
  if (bug === 'ends-ahead') return { ...claims, sequence: sequence + 1_000 }
  return bug === 'ends-retained-claims' ? { ...claims, except: except.slice(0, 1) } : claims
}

/** Ends a member's claims for abandoned or long-superseded updates. */
function giveUp(chaos: RefChaos, ledger: RefLedger, node: number): void {
  if (ledger.logged[node]?.length === 0) return
  const id = refId(OF_WRITERS, hash256)
  readRefAt(chaos.cluster, node, { id, latest: false }, ({ best, forks }) => {
    if (best === undefined) return
    const entry = { best: best.record, forks: forks.map(({ record }) => record) }
    const { ends, left } = toGiveUp(claimerAt(node), entry, ledger.logged[node] ?? [])
    const over = (ledger.logged[node] ?? []).filter((one) => !left.includes(one))
    const done = (): void => {
      ledger.logged[node] = (ledger.logged[node] ?? []).filter((one) => !over.includes(one))
    }
    if (over.length > 0) claim(chaos, ledger, node, { claims: ends, done })
  })
}

/** Makes the claims for several roots, one after the other. */
export function claimAll(
  chaos: RefChaos,
  ledger: RefLedger,
  node: number,
  [first, ...rest]: readonly TreeClaims[],
  done: () => void
): void {
  if (first === undefined) done()
  else claim(chaos, ledger, node, { claims: first, done: () => claimAll(chaos, ledger, node, rest, done) })
}

/** Writes claims or tombstones in several batches. If the member dies, the rest is left undone. */
function claim(
  { cluster, random }: RefChaos,
  ledger: RefLedger,
  node: number,
  { claims, done }: { claims: TreeClaims; done: () => void }
): void {
  const except = treesOf(claims.except)
  const blocks = [...treesOf(claims.roots)].filter((block) => !except.has(block))
  const size = Math.ceil(blocks.length / BATCHES)
  let waitMs = pick(random, WALK_MS)
  for (let at = 0; at < blocks.length; at += size) {
    waitMs += pick(random, BATCH_MS)
    later(cluster, node, waitMs, () => write(ledger, blocks.slice(at, at + size), claims))
  }
  later(cluster, node, waitMs, done)
}

function write(ledger: RefLedger, blocks: readonly string[], { kind, id, sequence, live }: TreeClaims): void {
  if (!live) ledger.tombstones += blocks.length
  for (const block of blocks) {
    const registers = ledger.blocks.get(block) ?? new Map()
    ledger.blocks.set(block, registers)
    const known = registers.get(`${kind} ${id}`)
    const next = { sequence, live }
    if (known === undefined || outranks(next, known)) registers.set(`${kind} ${id}`, next)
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
  const { uploads, holds } = adoptedUploads(best, claimerAt(0).id)
  const own = [...uploads.map((id) => `upload ${id}`), ...(holds ? [`ref ${best.id}`] : [])]
  return [...treesOf(keptTrees(best, claimerAt(0)))]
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

/** Waits until every member's periodic check has ended its claims for abandoned updates. */
export function checkHeld({ cluster }: RefChaos, _ledger: RefLedger): void {
  runTo(cluster, cluster.nowMs + 2 * CHECK_MS)
}

/** Blocks that are still claimed although the latest record does not keep them. */
export function garbage(chaos: RefChaos, ledger: RefLedger): string[] {
  const best = latest(chaos)
  const retained = best === undefined ? new Set<string>() : treesOf(keptTrees(best, claimerAt(0)))
  return [...ledger.blocks.keys()].filter((block) => isClaimed(ledger, block) && !retained.has(block))
}
