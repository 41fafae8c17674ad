/**
 * Linearizability experiment for refs: several writers update one name under faults, and a checker judges the
 * history. It knows every signed record, so it decides ancestry by hashes, not by sequence numbers.
 */
import { type PeerId, pick, type Random, type RefRecord, refId, seeded, toHex } from '@cairn/core'
import { simulateCluster } from '../cluster/cluster.ts'
import { readRefAt, setRef } from '../cluster/refs.ts'
import { type Cluster, joinOthers } from '../cluster/state.ts'
import { hash256 } from '../engine/hash.ts'
import { cut, heal, LAN, LOSSY, partition } from '../engine/network.ts'
import { kill, restart, runTo, setClock, stall } from '../engine/simulation.ts'

/** A caller's timeout, ms. The outcome of its update is then unknown. */
const TIMEOUT_MS = 20_000
const PAUSE_MS = 400
const FAULT_GAP_MS = 3_000
/** The ref that all writers update. */
export const OF_WRITERS = { owner: 'owner' as PeerId, name: 'photos' }

/** Deliberate bugs that the checker must find. */
export type RefBug = 'forgets-votes' | 'keeps-late' | 'old-disk-unnoticed'

export interface RefOp {
  readonly kind: 'set' | 'read'
  readonly startedMs: number
  endMs: number | undefined
  /** The hash that was acknowledged or read. Undefined when there was none, or it is not known. */
  hash: string | undefined
  result: string
}

export interface RefChaos {
  readonly cluster: Cluster
  readonly random: Random
  readonly ops: RefOp[]
  /** Every record that was signed, by its hash. */
  readonly signed: Map<string, RefRecord>
  /** The hashes of records that some member saw acknowledged, in that order. */
  readonly acknowledged: Set<string>
  /** Makes one update through a node. */
  write: (chaos: RefChaos, node: number, op: RefOp) => void
  /** Records that a member reported as forks although later records descend from them. */
  readonly misjudged: RefRecord[]
  readonly log: string[]
  readonly bug: RefBug | undefined
  /** Whether a disk was rolled back. At most once per run, which a quorum of three voters tolerates. */
  restored: boolean
  /**
   * Makes the rollback as hard to detect as possible: one peer misses the disk's last vote, and the peer that
   * saw it is down when the disk returns. This exceeds the guarantee if that peer was not asked in that run,
   * because no member can then detect the rollback.
   */
  readonly worst: boolean
}

/** @param voters the maximum; the deliberate bugs and the worst case are built to defeat three voters */
export function startRefChaos(
  seed: number,
  bug?: RefBug,
  worst = false,
  voters: 3 | 5 = worst || bug !== undefined ? 3 : 5
): RefChaos {
  const random = seeded(seed * 104_729 + 7)
  const nodes = 4 + pick(random, 4)
  const link = pick(random, 2) === 0 ? LAN : LOSSY
  const cluster = simulateCluster({
    seed,
    nodes,
    link,
    config: { repairDelayMs: 3_000, replicas: (voters + 1) / 2 }
  })
  const maps = { ops: [], signed: new Map(), acknowledged: new Set<string>(), misjudged: [], log: [] }
  const chaos: RefChaos = { cluster, random, ...maps, bug, worst, restored: false, write: setOne }
  cluster.refs.syncsLate = bug === 'keeps-late'
  cluster.refs.onSigned = (record) => chaos.signed.set(record.hash, record)
  cluster.refs.onRef = (_node, action) => {
    if (action.type !== 'ref-changed') return
    const { record, forks } = action
    for (const one of [record, ...forks]) register(chaos, one)
    chaos.misjudged.push(...forks.filter(({ hash }) => isBehind(chaos, hash, record.hash)))
  }
  for (let node = 1; node < nodes; node++) joinOthers(cluster, node)
  runTo(cluster, 5_000)
  return chaos
}

function register({ acknowledged }: RefChaos, { hash }: RefRecord): void {
  acknowledged.add(hash)
}

/** Runs concurrent writers under faults for `forMs`. Each has one operation in flight at a time. */
export function runWriters(chaos: RefChaos, writers: number, forMs: number): void {
  const { cluster, random } = chaos
  const untilMs = cluster.nowMs + forMs
  const next = Array.from({ length: writers }, () => cluster.nowMs + pick(random, PAUSE_MS))
  const open: (RefOp | undefined)[] = next.map(() => undefined)
  let faultMs = cluster.nowMs + pick(random, FAULT_GAP_MS)
  while (cluster.nowMs < untilMs) {
    runTo(cluster, cluster.nowMs + 20)
    if (cluster.nowMs >= faultMs) {
      fault(chaos)
      faultMs = cluster.nowMs + pick(random, 2 * FAULT_GAP_MS)
    }
    open.forEach((op, i) => {
      const isDone = op === undefined || op.endMs !== undefined || cluster.nowMs > op.startedMs + TIMEOUT_MS
      if (op !== undefined && isDone) {
        open[i] = undefined
        next[i] = cluster.nowMs + pick(random, PAUSE_MS)
      } else if (op === undefined && cluster.nowMs >= (next[i] as number)) open[i] = begin(chaos)
    })
  }
}

function begin(chaos: RefChaos): RefOp | undefined {
  const { cluster, random, ops } = chaos
  const up = [...cluster.nodes.keys()].filter((node) => cluster.nodes[node]?.up)
  const node = up[pick(random, Math.max(1, up.length))]
  if (node === undefined) return undefined
  const kind = pick(random, 4) === 0 ? 'read' : 'set'
  const op: RefOp = { kind, startedMs: cluster.nowMs, endMs: undefined, hash: undefined, result: 'unknown' }
  ops.push(op)
  if (kind === 'read') readLatest(chaos, node, op)
  else chaos.write(chaos, node, op)
  return op
}

function setOne(chaos: RefChaos, node: number, op: RefOp): void {
  const { cluster, random, ops } = chaos
  const settle = pick(random, 3) === 0
  const root = Uint8Array.of(1, 0x55, ops.length & 255, ops.length >> 8)
  setRef(cluster, node, { ...OF_WRITERS, root, settle }, (result) => {
    op.endMs = cluster.nowMs
    op.result = result.type
    if (result.type !== 'acknowledged') return
    op.hash = result.record.hash
    register(chaos, result.record)
  })
}

function readLatest(chaos: RefChaos, node: number, op: RefOp): void {
  const { cluster } = chaos
  const id = refId(OF_WRITERS, hash256)
  readRefAt(cluster, node, { id, latest: true }, ({ best }, quorum, undecided) => {
    op.endMs = cluster.nowMs
    // The real node resolves possibly acknowledged records before it replies. Here that counts as no reply.
    op.result = quorum && undecided.length === 0 ? 'read' : 'undecided'
    if (op.result === 'read') op.hash = best?.record.hash
  })
}

function fault(chaos: RefChaos): void {
  const { cluster, random, log } = chaos
  const { network, nodes } = cluster
  const node = pick(random, nodes.length)
  const { up } = nodes[node] as { up: boolean }
  const choice = pick(random, 100)
  log.push(`${cluster.nowMs} ${choice} node ${node}${up ? '' : ' (down)'}`)
  if (!up) start(chaos, node)
  else if (choice < 25) kill(cluster, node)
  else if (choice < 35) start(chaos, node)
  else if (choice < 50) partition(network, [[node], [(node + 1) % nodes.length]])
  else if (choice < 60) partition(network, [[node, (node + 1) % nodes.length, (node + 2) % nodes.length]])
  else if (choice < 68) cut(network, node, pick(random, nodes.length))
  else if (choice < 75) stall(cluster, node, 500 + pick(random, 8_000))
  else if (choice < 80) setClock(cluster, node, { jumpMs: pick(random, 3_600_000) })
  else if (choice < 84) restore(chaos, node)
  else heal(network)
}

/** Restarts a node with its disk intact, or as the deliberate bug leaves it. */
function start(chaos: RefChaos, node: number): void {
  const { cluster, bug, random } = chaos
  const disk = cluster.refs.disks[node]
  if (bug === 'forgets-votes' && disk !== undefined && pick(random, 2) === 0) disk.states.clear()
  restart(cluster, node)
  joinOthers(cluster, node)
}

/** Rolls a disk back by several seconds, once per run. The voter must detect that. */
function restore(chaos: RefChaos, node: number): void {
  const { cluster, bug, random, worst } = chaos
  const disk = cluster.refs.disks[node]
  if (chaos.restored || disk === undefined) return
  chaos.restored = true
  const others = [...cluster.nodes.keys()].filter((other) => other !== node)
  const [deaf = 0] = worst ? others.splice(pick(random, others.length), 1) : []
  const recipient = worst ? others[pick(random, others.length)] : undefined
  const backup = { boot: disk.boot, voter: disk.voter, states: new Map(disk.states) }
  runTo(cluster, cluster.nowMs + 4_000)
  // Start a run whose votes are then lost: only then does the backup belong to an earlier run.
  start(chaos, node)
  if (worst) {
    writeContinuously(chaos, 4_000)
    partition(cluster.network, [[deaf]])
    writeContinuously(chaos, 4_000)
  } else runTo(cluster, cluster.nowMs + 4_000)
  kill(cluster, node)
  disk.states.clear()
  for (const [id, bytes] of backup.states) disk.states.set(id, bytes)
  if (bug !== 'old-disk-unnoticed') Object.assign(disk, { boot: backup.boot, voter: backup.voter })
  if (recipient !== undefined) {
    kill(cluster, recipient)
    heal(cluster.network)
  }
  start(chaos, node)
  if (recipient === undefined) return
  writeContinuously(chaos, 4_000)
  start(chaos, node) // raises its boot counter, so that peers know of no later run
  writeContinuously(chaos, 4_000)
  start(chaos, recipient)
}

/** Issues operations at regular intervals for `forMs`. */
function writeContinuously(chaos: RefChaos, forMs: number): void {
  const { cluster } = chaos
  for (const untilMs = cluster.nowMs + forMs; cluster.nowMs < untilMs;) {
    begin(chaos)
    runTo(cluster, cluster.nowMs + PAUSE_MS)
  }
}

/** Ends all faults. */
export function calmRefs(chaos: RefChaos): void {
  const { cluster } = chaos
  heal(cluster.network)
  cluster.network.link = LAN
  for (const [node, { up }] of cluster.nodes.entries()) if (!up) start(chaos, node)
  runTo(cluster, cluster.nowMs + 30_000)
}

/** Whether `older` is `newer` or one of its ancestors. */
export function isBehind({ signed }: RefChaos, older: string, newer: string): boolean {
  const seen = new Set<string>()
  const pending = [newer]
  for (let hash = pending.pop(); hash !== undefined; hash = pending.pop()) {
    if (hash === older) return true
    if (seen.has(hash)) continue
    seen.add(hash)
    pending.push(...(signed.get(hash)?.predecessors ?? []))
  }
  return false
}

/** Lists the violations in the history. */
export function wrongs(chaos: RefChaos): string[] {
  const { ops, signed, acknowledged, misjudged } = chaos
  const found = misjudged.map(({ sequence }) => `no fork, and shown as one: ${sequence}`)
  const describe = (hash: string) =>
    `${signed.get(hash)?.sequence} ${toHex(signed.get(hash)?.root ?? new Uint8Array())}`
  const line = [...acknowledged].sort(
    (a, b) => (signed.get(a)?.sequence ?? 0) - (signed.get(b)?.sequence ?? 0)
  )
  for (let i = 1; i < line.length; i++) {
    const [one, next] = [line[i - 1] as string, line[i] as string]
    if (!isBehind(chaos, one, next))
      found.push(`acknowledged apart from each other: ${describe(one)}, ${describe(next)}`)
  }
  const done = ops.filter(({ hash, endMs }) => hash !== undefined && endMs !== undefined)
  for (const earlier of done) {
    for (const later of done) {
      if ((earlier.endMs as number) >= later.startedMs) continue
      const [a, b] = [earlier.hash as string, later.hash as string]
      if (!isBehind(chaos, a, b))
        found.push(`${later.kind} of ${describe(b)} after ${earlier.kind} of ${describe(a)}`)
      if (later.kind === 'set' && a === b) found.push(`${describe(a)} set twice`)
    }
  }
  return found
}

/** Makes a final update after the faults end. It must be acknowledged and descend from all earlier ones. */
export function finalUpdate(chaos: RefChaos): string | undefined {
  const { cluster } = chaos
  let last: string | undefined
  for (let tries = 0; tries < 6 && last === undefined; tries++) {
    const node = [...cluster.nodes.keys()].find((one) => cluster.nodes[one]?.up) ?? 0
    const root = Uint8Array.of(1, 0x55, 99, tries)
    setRef(cluster, node, { ...OF_WRITERS, root, settle: true }, (result) => {
      if (result.type === 'acknowledged') last = result.record.hash
    })
    runTo(cluster, cluster.nowMs + TIMEOUT_MS)
  }
  return last
}
