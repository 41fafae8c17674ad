/**
 * Durability experiment for the inline proposals of 0.3.0, on 3 to 9 nodes. Their proposers reach some voters
 * and give up, while other writers race, links are cut and nodes crash. No record may be committed before its
 * blocks are durable, no lost proposal may block the name, and in the end every committed block is on all
 * its holders.
 */
import {
  actingHolders,
  type BlockKey,
  bestRef,
  enqueue,
  INLINE_MARK,
  isInline,
  majorityOf,
  pick,
  type RefRecord,
  type RefResult,
  refId,
  seeded,
  slotOf,
  toHex,
  toUtf8
} from '@cairn/core'
import { freshKeys, put, reopenDisk, simulateCluster } from '../cluster/cluster.ts'
import { SHARED, setRef } from '../cluster/refs.ts'
import { type Cluster, diskOf, joinOthers, later } from '../cluster/state.ts'
import { hash256 } from '../engine/hash.ts'
import { cut, heal, LAN, LOSSY, partition, reaches } from '../engine/network.ts'
import { feed, kill, nodeOf, peerOf, restart, runTo } from '../engine/simulation.ts'

const NAME = { owner: SHARED, name: 'bucket' }
const ID = refId(NAME, hash256)
const BYTES = new Uint8Array(8)
const PROOF = new Uint8Array(8)
/** Writes under faults, and the longest pause after each, ms. */
const WRITES = 60
const PAUSE_MS = 1_500

export interface InlineWorld {
  readonly cluster: Cluster
  /** The new blocks of each root. */
  readonly blocksOf: Map<string, BlockKey[]>
  readonly committed: Map<string, RefRecord>
  readonly violations: string[]
}

/** Starts a cluster with one name. */
export function startInlineWorld(seed: number, nodes: number): InlineWorld {
  const cluster = simulateCluster({ seed, nodes, link: LAN, config: { repairDelayMs: 3_000 } })
  const world: InlineWorld = { cluster, blocksOf: new Map(), committed: new Map(), violations: [] }
  cluster.refs.onRef = (_node, action) => {
    if (action.type === 'ref-changed') checkCommit(world, action.record)
  }
  cluster.refs.onHold = (node, record, propose, isOwn) => {
    const keys = keysOf(world, record)
    if (isOwn && isInline(record)) later(cluster, node, 0, () => proposeInline(world, node, record))
    else if (isOwn || keys.every((key) => isReadable(cluster, node, key)))
      storeFirst(cluster, node, keys, propose)
  }
  for (let node = 0; node < nodes; node++) boot(cluster, node)
  runTo(cluster, 5_000)
  for (let i = 0; i < 3; i++) {
    write(world, 0, false)
    runTo(cluster, cluster.nowMs + 1_000)
  }
  return world
}

function boot(cluster: Cluster, node: number): void {
  feed(cluster, node, { type: 'ref-clock', atMs: cluster.nowMs })
  feed(cluster, node, { type: 'ref-space', hasSpace: true })
  joinOthers(cluster, node)
}

export function keysOf({ blocksOf }: InlineWorld, { root }: Pick<RefRecord, 'root'>): BlockKey[] {
  return blocksOf.get(toHex(root ?? new Uint8Array())) ?? []
}

/** Delivers the proposal as 0.3.0 sends it, to the voters that the node reaches. */
function proposeInline(world: InlineWorld, node: number, record: RefRecord): void {
  const { cluster } = world
  const { refs, holders } = cluster.cores[node] as Cluster['cores'][0]
  const best = refs.table.stored.get(ID)?.entry.best
  const receipts = [...(best?.receipts.values() ?? [])].map(({ bytes }) => bytes)
  const chain = best === undefined ? [] : [{ record: best.record.bytes, receipts }]
  for (const voter of record.voters[0] ?? []) {
    const blocks = keysOf(world, record).map((key) => {
      const isHolder = actingHolders(holders, slotOf(key), record.replicas).includes(voter)
      return { key, bytes: BYTES, proof: PROOF, isHolder }
    })
    const proposal = { token: 0, record: record.bytes, receipts: [], chain, blocks }
    if (cluster.nodes[nodeOf(voter)]?.up && reaches(cluster.network, node, nodeOf(voter)))
      feed(cluster, nodeOf(voter), {
        type: 'message',
        from: peerOf(nodeOf(voter) === node ? (node + 1) % cluster.nodes.length : node), // never itself
        message: { type: 'ref-inline', ...proposal }
      })
  }
}

/** Proposes a new root with two new blocks. An inline proposal has no result. */
export function write(
  world: InlineWorld,
  node: number,
  isMarked: boolean,
  done = (_: RefResult) => {}
): void {
  const { cluster } = world
  const core = cluster.cores[node] as Cluster['cores'][0]
  const root = toUtf8(`root ${cluster.nextId++}`)
  world.blocksOf.set(toHex(root), freshKeys(cluster, 2))
  const ifSequence = bestRef(core.refs, ID)?.sequence ?? 0
  const metadata = isMarked ? [{ key: INLINE_MARK, value: `${ifSequence + 1}` }] : []
  setRef(cluster, node, { ...NAME, root, ifSequence, metadata, settle: true, keep: 0 }, done)
}

/** The ordinary path: an upload to the holders, and then the proposal. */
function storeFirst(cluster: Cluster, node: number, keys: BlockKey[], propose: () => void): void {
  const upload = put(cluster, node, keys, { ack: 'quorum', size: BYTES.length })
  const poll = (): void => {
    if (upload.settled === undefined) later(cluster, node, 5, poll)
    else if (upload.settled.every(({ receipts }) => receipts.length >= 2)) propose()
  }
  poll()
}

/** The nodes that have the block on disk, in the store or in the log. */
export function durableOn(cluster: Cluster, key: BlockKey): number[] {
  return [...cluster.nodes.keys()].filter((node) => {
    const { blocks, logged } = diskOf(cluster, node)
    return blocks.has(key) || [...logged.values()].flat().some((block) => block.key === key)
  })
}

function isReadable(cluster: Cluster, node: number, key: BlockKey): boolean {
  return durableOn(cluster, key).some((one) => cluster.nodes[one]?.up && reaches(cluster.network, one, node))
}

function checkCommit(world: InlineWorld, record: RefRecord): void {
  const { cluster, committed, violations } = world
  if (committed.has(record.hash)) return
  committed.set(record.hash, record)
  const voters = (record.voters[0] ?? []).map(nodeOf)
  for (const key of keysOf(world, record)) {
    const copies = durableOn(cluster, key)
    const isLogged = voters.filter((node) => copies.includes(node)).length >= majorityOf(voters)
    const isUploaded = [...cluster.puts.values()].some(({ claims, settled }) => claims.has(key) && settled)
    if (!isLogged && !(isUploaded && copies.length >= 2))
      violations.push(`record ${record.sequence} was committed with a block on ${copies.length} nodes`)
  }
}

/** Runs one seed, and returns the first violation. */
export function inlineCommits(seed: number): string | undefined {
  const random = seeded(seed * 7_919 + 3)
  const nodes = 3 + pick(random, 7)
  const world = startInlineWorld(seed, nodes)
  const { cluster, violations } = world
  const { network } = cluster
  const revive = (node: number): void => {
    restart(cluster, node)
    reopenDisk(cluster, node)
    boot(cluster, node)
  }
  if (pick(random, 2) === 0) network.link = LOSSY
  for (let i = 0, writer = 0; i < WRITES && violations.length === 0; i++) {
    if (pick(random, 3) === 0) writer = pick(random, nodes)
    const [node, other, choice] = [writer, pick(random, nodes), pick(random, 12)]
    if (!cluster.nodes[other]?.up) revive(other)
    if (choice === 0) partition(network, [[node, other]])
    else if (choice === 1) cut(network, node, other)
    else if (choice > 7) heal(network)
    if (cluster.nodes[node]?.up) write(world, node, pick(random, 2) === 0)
    else revive(node)
    const victim = choice === 2 ? other : node
    const crash = () => cluster.nodes[victim]?.up && kill(cluster, victim)
    if (choice <= 3) enqueue(cluster.queue, cluster.nowMs + pick(random, 8), crash)
    runTo(cluster, cluster.nowMs + pick(random, PAUSE_MS))
  }
  heal(network)
  network.link = LAN
  for (const [node, { up }] of cluster.nodes.entries()) if (!up) revive(node)
  runTo(cluster, cluster.nowMs + 40_000)
  let isWritable = false
  for (let tries = 0; tries < 4 && !isWritable; tries++) {
    write(world, 0, false, ({ type }) => {
      isWritable = type === 'acknowledged'
    })
    runTo(cluster, cluster.nowMs + 10_000)
  }
  if (!isWritable) violations.push('the name cannot be written after the faults')
  return violations[0] ?? missingCopy(world)
}

function missingCopy(world: InlineWorld): string | undefined {
  const { cluster, committed } = world
  const { holders } = cluster.cores[0] as Cluster['cores'][0]
  for (const record of committed.values())
    for (const key of keysOf(world, record)) {
      const lacking = actingHolders(holders, slotOf(key), record.replicas).map(nodeOf)
      if (lacking.some((node) => !diskOf(cluster, node).blocks.has(key)))
        return `a block of record ${record.sequence} never reached all its holders`
    }
  return undefined
}
