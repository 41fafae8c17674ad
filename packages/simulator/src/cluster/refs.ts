/** Simulated ref storage, and writers and readers that drive a core as a node and a client do. */

import {
  DIRECTORY_NAME,
  newRefWriter,
  onRefWriter,
  type PeerId,
  type RefAction,
  type RefEntry,
  type RefOptions,
  type RefRecord,
  type RefResult,
  type RefStep,
  type RefWant,
  reconfigurationOf,
  signRef
} from '@cairn/core'
import { hash256 } from '../engine/hash.ts'
import { seals } from '../engine/members.ts'
import { feed } from '../engine/simulation.ts'
import { type Cluster, later, type RefWorld } from './state.ts'

/** Time to write and sync a small file and its directory, ms. */
const PERSIST_MS = 3
const LATE_MS = 5_000
/** The network for which refs are signed. */
export const NETWORK = '5'.repeat(32)
/** The key that all members share. */
export const SHARED = 'shared' as PeerId

export function createRefWorld(nodes: number): RefWorld {
  const disks = Array.from({ length: nodes }, () => ({ boot: 0, restored: undefined, states: new Map() }))
  const event = {
    onRef: () => undefined,
    onSigned: () => undefined,
    onHold: (_node: number, _record: RefRecord, propose: () => void) => propose()
  }
  return {
    disks,
    remembered: new Map(),
    starts: 0,
    requests: new Map(),
    ...event,
    syncsLate: false
  }
}

/** A node's persisted ref state at startup. */
export function refsOf(world: RefWorld, node: number): RefOptions {
  const disk = world.disks[node] as RefWorld['disks'][0]
  const start = (++world.starts).toString(16).padStart(16, '0')
  const { restored, voter, states } = disk
  return {
    network: NETWORK,
    boot: ++disk.boot,
    restored,
    voter,
    start,
    states: [...states.values()],
    shared: SHARED
  }
}

type ArchiveAction = RefAction & { type: 'refs-unlisted' | 'refs-merged' | 'scan-archive' | 'tend-archive' }
type Performed = Exclude<RefAction, { type: 'send' | ArchiveAction['type'] }>

/** These nodes keep all refs in memory. The simulation of the shipped node covers the archive. */
export function withoutArchive(_cluster: Cluster, node: number, { type }: ArchiveAction): never {
  throw new RangeError(`node ${node} has no archive, but its core has requested ${type}`)
}

export function performRef(cluster: Cluster, node: number, action: Performed): void {
  const { disks, requests } = cluster.refs
  const disk = disks[node] as RefWorld['disks'][0]
  switch (action.type) {
    case 'persist-ref':
      later(cluster, node, PERSIST_MS, () => {
        if (cluster.refs.syncsLate)
          later(cluster, node, LATE_MS, () => disk.states.set(action.id, action.bytes))
        else disk.states.set(action.id, action.bytes)
        feed(cluster, node, { type: 'ref-persisted', token: action.token, atMs: cluster.nowMs })
      })
      return
    case 'drop-ref':
      disk.states.delete(action.id)
      return
    case 'persist-boot':
      later(cluster, node, PERSIST_MS, () => {
        Object.assign(disk, { boot: action.boot, voter: action.bytes, restored: undefined })
        feed(cluster, node, { type: 'ref-persisted', token: action.token, atMs: cluster.nowMs })
      })
      return
    case 'renew-ref':
      if (action.name === DIRECTORY_NAME) reconfigure(cluster, node, action)
      else cluster.refs.onRef(node, action)
      return
    case 'ref-changed':
    case 'collect-ref':
    case 'claim-forks':
      cluster.refs.onRef(node, action)
      return
    default:
      requests.get(action.request)?.onAction(action)
      requests.delete(action.request)
  }
}

type RefRequest = { type: 'ref-draft'; want: RefWant } | { type: 'ref-read'; id: string; latest: boolean }

function ask<T extends RefAction['type']>(
  cluster: Cluster,
  node: number,
  event: RefRequest | { type: 'ref-propose'; record: RefRecord },
  done: (action: RefAction & { type: T }) => void
): void {
  const request = cluster.nextId++
  const boot = cluster.nodes[node]?.boot ?? 0
  cluster.refs.requests.set(request, { node, boot, onAction: done as (action: RefAction) => void })
  feed(cluster, node, { ...event, request })
}

/** Updates a ref through a node. `done` gets the result, unless the node dies first. */
export function setRef(
  cluster: Cluster,
  node: number,
  want: RefWant,
  done: (result: RefResult) => void
): void {
  const { writer, step } = newRefWriter(want, cluster.network.random)
  const runStep = (next: RefStep): void => {
    switch (next.type) {
      case 'draft': {
        const request = () =>
          ask<'ref-drafted'>(cluster, node, { type: 'ref-draft', want: next.want }, ({ draft }) => {
            runStep(onRefWriter(writer, { type: 'drafted', draft }))
          })
        if (next.afterMs > 0) later(cluster, node, next.afterMs, request)
        else request()
        return
      }
      case 'sign': {
        const record = signRef(next.body, { sha256: hash256, ...seals(want.owner) })
        cluster.refs.onSigned(record)
        runStep(onRefWriter(writer, { type: 'signed', record }))
        return
      }
      case 'propose':
        proposeAt(
          cluster,
          node,
          { record: next.record, isOwn: writer.signed.includes(next.record) },
          ({ outcome }) => runStep(onRefWriter(writer, { type: 'updated', outcome }))
        )
        return
      case 'end':
        done(next.result)
    }
  }
  runStep(step)
}

/** Performs a `renew-ref`. The core asks again if it fails. */
export function reconfigure(cluster: Cluster, node: number, ref: Pick<RefWant, 'owner' | 'name'>): void {
  later(cluster, node, 0, () => {
    const { refs } = cluster.cores[node] as Cluster['cores'][0]
    setRef(cluster, node, reconfigurationOf(refs, ref), () => undefined)
  })
}

/** Proposes a record after `onHold`. */
export function proposeAt(
  cluster: Cluster,
  node: number,
  { record, isOwn, isCommitted = false }: { record: RefRecord; isOwn: boolean; isCommitted?: boolean },
  done: (action: RefAction & { type: 'ref-updated' }) => void
): void {
  const propose = (): void => ask(cluster, node, { type: 'ref-propose', record }, done)
  if (isCommitted) propose()
  else cluster.refs.onHold(node, record, propose, isOwn)
}

/** Reads a ref through a node. */
export function readRefAt(
  cluster: Cluster,
  node: number,
  { id, latest }: { id: string; latest: boolean },
  done: (entry: RefEntry, quorum: boolean, undecided: readonly RefRecord[]) => void
): void {
  ask<'ref-read-finished'>(cluster, node, { type: 'ref-read', id, latest }, ({ entry, quorum, begun }) =>
    done(entry, quorum, begun)
  )
}
