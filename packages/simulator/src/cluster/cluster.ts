/**
 * Simulated cluster: each node runs the real core with a simulated disk and block transfers. It performs in
 * virtual time the actions that the real node performs with libp2p and a store.
 */

import {
  type Ack,
  type BlockKey,
  blockKey,
  type CoreAction,
  type CoreEvent,
  claimsDigest,
  coreDeadline,
  coreStep,
  createCore,
  createUplink,
  decodeMessage,
  dialRoutes,
  encodeMessage,
  enqueue,
  type HeldClaim,
  isInRange,
  MESSAGE_BYTES_MAX,
  type Message,
  type Core as NodeCore,
  OLDEST_RELEASE,
  type SlotQuery,
  toUtf8,
  versionToGossip
} from '@cairn/core'
import { hash256 } from '../engine/hash.ts'
import { metadataOf, seals } from '../engine/members.ts'
import { isFastPair } from '../engine/network.ts'
import { emptySimulation, feed, nodeOf, peerOf, startNodes, type Wire } from '../engine/simulation.ts'
import { performAudit } from './audits.ts'
import { fetchBlocks, sendBlocks } from './bulk.ts'
import { knownOf, performCollect } from './collect.ts'
import { createDisk, listSlot, SYNC_MS } from './disk.ts'
import { performExpiry, proofBy } from './lease-expiry.ts'
import { createMirrorWorld, performMirror } from './mirrors.ts'
import { checkPath, closeIfSevered, improvePath } from './paths.ts'
import { createRefWorld, performRef, refsOf, withoutArchive } from './refs.ts'
import { addressOf, reach, reserve } from './routers.ts'
import {
  type Cluster,
  type ClusterOptions,
  diskOf,
  later,
  type Put,
  quarantine,
  type Read,
  reportChanges
} from './state.ts'
import { performTrim, recordTrimMessages, runIdOf } from './trim.ts'

/** Encodes and decodes messages as the real node does. */
const wire: Wire<Message> = { encode: encodeMessage, decode: decodeMessage }

export function simulateCluster(options: ClusterOptions): Cluster {
  const { seed, nodes, link } = options
  const cores: NodeCore[] = []
  const disks = Array.from({ length: nodes }, () => createDisk(hash256))
  const refs = createRefWorld(nodes)
  const sim = emptySimulation<Message, CoreEvent, CoreAction>({
    seed,
    nodes,
    link,
    wire,
    messageBytesMax: MESSAGE_BYTES_MAX,
    create(node, boot, random, nowMs) {
      const id = peerOf(node)
      const capacity = options.capacity?.(node) ?? 2 ** 40
      const metadata = { ...metadataOf(node), capacity, full: capacity === 0, zone: options.zone?.(node) }
      const role = roleOf(options, node, boot)
      const directory = role === undefined || role === 'outdated' ? undefined : { joined: role === 'joined' }
      metadata.version =
        options.version?.(node) ?? versionToGossip(OLDEST_RELEASE, { hasSums: !options.seats })
      const crypto = { sha256: hash256, ...seals(id) }
      const config = { ...options.config, ...options.configOf?.(node) }
      const incarnation = options.incarnation?.(node, boot) ?? boot
      const details = { id, facts: metadata, incarnation, life: runIdOf(boot), config, random, crypto }
      const { seats } = options
      const isPublic = seats && { seats, founds: node === 0 && boot === 0 }
      if (seats !== undefined)
        metadata.addresses = options.router?.(node) === undefined ? [id, addressOf(node)] : []
      const uplink = createUplink((peer) => isFastPair(cluster.network, node, nodeOf(peer)))
      const core = createCore(
        { ...details, ...isPublic, uplink, refs: { ...refsOf(refs, node), directory } },
        nowMs
      )
      cores[node] = core
      if (role !== undefined) {
        const members = refs.remembered.get(node) ?? []
        enqueue(cluster.queue, cluster.nowMs, () => feed(cluster, node, { type: 'remember', members }))
      }
      // Real clocks return fractions of a millisecond, which must never reach a message.
      const clockOf = (atMs: number) => (seats === undefined ? atMs : atMs + 0.125)
      return {
        step: (event, atMs) => coreStep(core, event, clockOf(atMs)),
        deadline: () => coreDeadline(core),
        routesTo: (peer, addresses) => dialRoutes(core.membership, peer, addresses)
      }
    },
    observe: (node, action) => perform(cluster, node, action)
  })
  // One literal, because an object that grows by assignment is slow to read, and this one is hot.
  const cluster: Cluster = {
    ...sim,
    cores,
    disks,
    refs,
    mirrors: createMirrorWorld(nodes),
    puts: new Map(),
    surveys: new Map(),
    inquiries: new Map(),
    reads: [],
    forwarded: new Map(),
    garbling: new Set(),
    unreadable: new Set(),
    cancelled: new Set(),
    receipted: () => undefined,
    quarantined: () => undefined,
    delivered: recordRead,
    letGo: [],
    trimMessages: new Map(),
    faults: [],
    ways: options,
    deaths: [],
    collected: [],
    expired: [],
    repaired: 0,
    repairedBytes: 0,
    nextId: 1
  }
  for (let node = 0; node < nodes; node++) {
    const router = options.router?.(node)
    if (router !== undefined) cluster.network.nat.routers.set(node, router)
  }
  startNodes(cluster)
  return cluster
}

function roleOf({ directory = false }: ClusterOptions, node: number, boot: number) {
  if (typeof directory === 'function') return directory(node, boot)
  if (directory) return node === 0 ? 'founder' : 'joined'
}

function recordRead(this: Cluster, node: number, key: BlockKey, isIntact: boolean): void {
  for (const read of this.reads) if (read.node === node && read.key === key && !isIntact) read.isGood = false
}

/** Reports the disk's contents to the new core after a restart. */
export function reopenDisk(cluster: Cluster, node: number): void {
  const disk = diskOf(cluster, node)
  for (const slot of disk.slots.keys()) disk.changed.add(slot)
  reportChanges(cluster, node)
}

/** Generates unused block keys. */
export function freshKeys(cluster: Cluster, count: number): BlockKey[] {
  return Array.from({ length: count }, () => {
    const digest = hash256(toUtf8(`${cluster.options.seed} ${cluster.nextId++}`))
    return blockKey(Uint8Array.of(0x12, 32, ...digest))
  })
}

export interface PutOptions {
  replicas?: number
  ack?: Ack
  bytes?: boolean
  /** The size of each block, bytes. */
  size?: number
  graceful?: boolean
  reserve?: boolean
  onSettled?: Put['onSettled']
}

/** The size of a chunk of a large file. */
const BLOCK_BYTES = 2 ** 20

/** A client puts blocks through a node. */
export function put(
  cluster: Cluster,
  node: number,
  keys: readonly BlockKey[],
  { replicas = 3, ack = 'all', bytes = true, size = BLOCK_BYTES, onSettled, ...purpose }: PutOptions = {}
): Put {
  const id = cluster.nextId++
  const claim = {
    claimant: `01${'0'.repeat(56)}${id.toString(16).padStart(8, '0')}`,
    sequence: 1,
    live: true
  }
  const proof = proofBy(peerOf(node))
  const claims = new Map(keys.map((key) => [key, { ...claim, replicas, proof }]))
  const by = { node, boot: cluster.nodes[node]?.boot ?? 0 }
  const outcome = { signedMs: new Map<string, number>(), settled: undefined, settlements: 0, overs: 0 }
  const signedMs = new Map<string, number>()
  const { graceful = false, reserve = false } = purpose
  const record = {
    by,
    startedMs: cluster.nowMs,
    ack,
    size,
    ...outcome,
    claims,
    bytes,
    signedMs,
    reserve,
    onSettled
  }
  cluster.puts.set(id, record)
  const entries = keys.map((key) => ({ key, replicas, bytes, size: bytes ? size : 0 }))
  feed(cluster, node, { type: 'put', put: id, ack, entries, graceful, reserve })
  return record
}

/** Writes tombstones for an earlier put's claims on these blocks, through any node. */
export function endPut(cluster: Cluster, node: number, removed: Put, keys: readonly BlockKey[]): Put {
  return claimAgain(cluster, node, removed, { keys, live: false })
}

/** Replaces an earlier put's claims on these blocks with tombstones or another replication factor. */
export function claimAgain(
  cluster: Cluster,
  node: number,
  earlier: Put,
  { keys, ...change }: { keys: readonly BlockKey[]; live: boolean; replicas?: number }
): Put {
  const id = cluster.nextId++
  const before = [...cluster.puts.values()].find((one) => one === earlier)
  const claims = new Map<BlockKey, HeldClaim>()
  for (const key of keys) {
    const claim = before?.claims.get(key)
    if (claim !== undefined) claims.set(key, { ...claim, sequence: claim.sequence + 1, ...change })
  }
  const by = { node, boot: cluster.nodes[node]?.boot ?? 0 }
  const signedMs = new Map<string, number>()
  const none = { signedMs, settled: undefined, settlements: 0, overs: 0, bytes: false, size: 0 }
  const record = { by, startedMs: cluster.nowMs, ack: 'all' as const, claims, ...none }
  cluster.puts.set(id, record)
  const entries = [...claims].map(([key, { replicas }]) => ({ key, replicas, bytes: false }))
  if (entries.length > 0)
    feed(cluster, node, { type: 'put', put: id, ack: 'all', ends: !change.live, entries })
  return record
}

/** A client reads a block through a node that does not have it. */
export function read(cluster: Cluster, node: number, key: BlockKey, replicas = 3): Read {
  const record: Read = { node, boot: cluster.nodes[node]?.boot ?? 0, key, found: undefined, isGood: true }
  cluster.reads.push(record)
  feed(cluster, node, { type: 'want', keys: [key], replicas })
  return record
}

/** Nodes that are up and hold an undamaged copy. */
export function copiesOf(cluster: Cluster, key: BlockKey): number[] {
  return [...cluster.nodes.keys()].filter((node) => {
    const block = diskOf(cluster, node).blocks.get(key)
    const { dropped } = diskOf(cluster, node)
    return cluster.nodes[node]?.up && block !== undefined && !block.corrupt && !dropped.has(key)
  })
}

type Acts = {
  [T in CoreAction['type']]?: (cluster: Cluster, node: number, action: CoreAction & { type: T }) => void
}

/** Performs one action. Actions without a simulated effect, such as log lines, are ignored. */
function perform(cluster: Cluster, node: number, action: CoreAction): void {
  const act = ACTS[action.type] as ((...all: Parameters<typeof perform>) => void) | undefined
  act?.(cluster, node, action)
}

const ACTS: Acts = {
  send: recordTrimMessages,
  'persist-members': ({ refs }, node, { members }) => void refs.remembered.set(node, members),
  'send-blocks': (cluster, node, action) => sendBlocks(cluster, node, action),
  'fetch-blocks': fetchBlocks,
  'cancel-fetch': ({ cancelled, nodes }, node, { transfer }) =>
    void cancelled.add(`${node} ${nodes[node]?.boot} ${transfer}`),
  'list-slots': (cluster, node, { token, slots, limit }) =>
    later(cluster, node, SYNC_MS, () => {
      const disk = diskOf(cluster, node)
      const lists = slots.map(({ slot, after, keys, ranges }: SlotQuery) => {
        const listed = listSlot(disk, slot, after, keys || ranges ? Number.POSITIVE_INFINITY : limit)
        if (keys !== undefined) return listed.filter(({ key }) => keys.includes(key))
        return listed.filter(({ key }) => ranges?.some((one) => isInRange(key, one)) ?? true).slice(0, limit)
      })
      if (cluster.unreadable.has(node)) feed(cluster, node, { type: 'list-failed', token })
      else feed(cluster, node, { type: 'listed', token, lists })
    }),
  summarize: reportChanges,
  'look-up': (cluster, node, { token, keys }) =>
    later(cluster, node, SYNC_MS, () => {
      const known = knownOf(diskOf(cluster, node), cluster.unreadable.has(node) ? [] : keys)
      const found = [...known].map(([key, { claims, held }]) => {
        return [
          key,
          { claims: claimsDigest(claims, hash256), held, hasLiveClaim: claims.some(({ live }) => live) }
        ] as const
      })
      feed(cluster, node, { type: 'lookup-result', token, found: new Map(found) })
    }),
  'check-copy': (cluster, node, { key }) =>
    later(cluster, node, SYNC_MS, () => {
      if (diskOf(cluster, node).blocks.get(key)?.corrupt === true) quarantine(cluster, node, key)
    }),
  'list-copies': performTrim,
  'verify-copies': performTrim,
  trim: performTrim,
  'take-claims': performCollect,
  'look-up-claims': performCollect,
  'list-unclaimed': performCollect,
  collect: performCollect,
  'list-owned': performExpiry,
  'drop-expired': performExpiry,
  'forget-claims': performCollect,
  reach,
  reserve,
  'improve-path': improvePath,
  'check-path': checkPath,
  'put-settled': ({ puts }, _node, { put: id, blocks }) => {
    const done = puts.get(id) as Put
    done.settled = blocks
    done.settlements++
    done.onSettled?.(blocks)
  },
  'put-finished': ({ puts }, _node, { put: id }) => {
    ;(puts.get(id) as Put).overs++
  },
  surveyed: ({ surveys }, _node, action) => void surveys.set(action.request, action),
  inquired: ({ inquiries }, _node, { request, silent }) => void inquiries.set(request, silent),
  'persist-ref': performRef,
  'drop-ref': performRef,
  'persist-boot': performRef,
  'ref-read-finished': performRef,
  'ref-drafted': performRef,
  'ref-updated': performRef,
  'refs-listed': performRef,
  'refs-unlisted': withoutArchive,
  'refs-merged': withoutArchive,
  'scan-archive': withoutArchive,
  'tend-archive': withoutArchive,
  'ref-changed': performRef,
  'renew-ref': performRef,
  'collect-ref': performRef,
  'claim-forks': performRef,
  'mirror-fetch': performMirror,
  'mirror-persist': performMirror,
  'mirror-free': performMirror,
  'mirror-drop': performMirror,
  'make-challenge': performAudit,
  prove: performAudit,
  fault: performAudit,
  member(cluster, node, { member: { state, id }, was }) {
    const { deaths, nowMs } = cluster
    if (state === 'dead') closeIfSevered(cluster, node, id)
    if (state === 'dead' && was !== state) deaths.push({ by: node, of: nodeOf(id), atMs: nowMs })
  },
  'read-finished': ({ mirrors, reads, nodes, forwarded }, node, { key, found }) => {
    const boot = nodes[node]?.boot
    const mirror = `${node} ${boot} ${key}`
    const waiting = mirrors.waiting.get(mirror)
    mirrors.waiting.delete(mirror)
    for (const one of reads)
      if (one.node === node && one.key === key && one.boot === boot) one.found ??= found
    const writes = forwarded.get(mirror) ?? []
    forwarded.delete(mirror)
    for (const resume of writes) resume(found)
    waiting?.(found)
  }
}
