/** Simulated store operations for claim synchronisation and garbage collection. */
import {
  type BlockKey,
  type CoreAction,
  type HeldClaim,
  isUnchanged,
  isUnclaimed,
  type KnownClaims,
  mergeClaims,
  replicasOf,
  sharedClaims,
  type TakeOutcome
} from '@cairn/core'
import { delayMs } from '../engine/network.ts'
import { feed, nodeOf } from '../engine/simulation.ts'
import { across } from './bulk.ts'
import { addClaims, collect, erase, listUnclaimed, type SimulatedDisk, SYNC_MS } from './disk.ts'
import { type Cluster, diskOf, later, reportChanges } from './state.ts'
import { forgetClaims, listExpiredTombstones, stampTombstones, withAges } from './tombstones.ts'

type Action = CoreAction & {
  type: 'take-claims' | 'look-up-claims' | 'list-unclaimed' | 'collect' | 'forget-claims'
}

interface Known extends KnownClaims {
  claims: readonly HeldClaim[]
}

/** A disk's record of a held or collected block. */
export function knownTo(disk: SimulatedDisk, key: BlockKey): Known | undefined {
  const held = disk.blocks.get(key)
  const all = held?.claims ?? disk.collected.get(key)
  const claims = all && sharedClaims(all)
  return claims && { held: held !== undefined, replicas: replicasOf(claims), claims }
}

export function knownOf(disk: SimulatedDisk, keys: readonly BlockKey[]): Map<BlockKey, KnownClaims> {
  const known = keys.map((key) => [key, knownTo(disk, key)] as const)
  return new Map(known.flatMap(([key, one]) => (one === undefined ? [] : [[key, one]])))
}

export function performCollect(cluster: Cluster, node: number, action: Action): void {
  const disk = diskOf(cluster, node)
  if (action.type === 'take-claims') {
    takeClaims(cluster, node, action)
    return
  }
  later(cluster, node, SYNC_MS, () => {
    if (action.type === 'look-up-claims') {
      feed(cluster, node, { type: 'claims-known', token: action.token, known: knownOf(disk, action.keys) })
    } else if (action.type === 'list-unclaimed') {
      const { keepEndedMs } = (cluster.cores[node] as (typeof cluster.cores)[0]).config
      const { held, collected } = listUnclaimed(disk)
      const copies = withAges(disk, action.collected ? collected : held, cluster.nowMs)
      const spent = action.collected ? listExpiredTombstones(disk, cluster.nowMs, keepEndedMs) : []
      const version = disk.version + 1 // version 0 is reserved for a full listing
      const isSame = !action.collected && action.since === version
      const listing = isSame ? { copies: [], slots: [] } : { copies }
      feed(cluster, node, {
        type: 'unclaimed-listed',
        token: action.token,
        spent,
        next: undefined,
        version,
        ...listing
      })
    } else if (action.type === 'forget-claims') {
      forgetClaims(disk, action.copies)
      reportChanges(cluster, node)
    } else {
      for (const { key, claims } of action.copies) {
        const block = disk.blocks.get(key)
        if (
          block === undefined ||
          !isUnclaimed(block.claims) ||
          !isUnchanged(sharedClaims(block.claims), claims)
        )
          continue
        erase(disk, key)
        collect(disk, key, [...sharedClaims(block.claims)])
        cluster.collected.push({ node, key, atMs: cluster.nowMs })
      }
      reportChanges(cluster, node)
      feed(cluster, node, { type: 'collected', keys: action.copies.map(({ key }) => key) })
    }
  })
}

/** Fetches and merges another node's claims, without the blocks. */
function takeClaims(cluster: Cluster, node: number, action: Action & { type: 'take-claims' }): void {
  const { transfer, keys, tombstoneAgeMs } = action
  const from = nodeOf(action.from)
  const outcomes = new Map<BlockKey, { outcome: TakeOutcome; replicas: number }>()
  const over = () => feed(cluster, node, { type: 'claims-taken', transfer, outcomes })
  const ms = delayMs(cluster.network)
  const take = (theirs: Map<BlockKey, readonly HeldClaim[]>) => {
    for (const [key, claims] of theirs) {
      const disk = diskOf(cluster, node)
      const forMs = tombstoneAgeMs.get(key)
      outcomes.set(key, storeClaims(disk, key, claims))
      if (forMs !== undefined && disk.collected.has(key)) {
        stampTombstones(disk, key, disk.collected.get(key) ?? [], cluster.nowMs - forMs)
      }
    }
    reportChanges(cluster, node)
    over()
  }
  const give = () => {
    const theirs = new Map<BlockKey, readonly HeldClaim[]>()
    for (const key of keys) {
      const known = knownTo(diskOf(cluster, from), key)
      if (known !== undefined) theirs.set(key, known.claims)
    }
    across(cluster, { from, to: node, owner: node, ms: ms + SYNC_MS }, () => take(theirs), over)
  }
  across(cluster, { from: node, to: from, owner: node, ms: ms + SYNC_MS }, give, over)
}

/** Merges claims. A collected block accepts no live claim, which must arrive with the bytes. */
function storeClaims(disk: SimulatedDisk, key: BlockKey, claims: readonly HeldClaim[]) {
  const known = knownTo(disk, key)
  const merged = mergeClaims(known?.claims ?? [], claims)
  const replicas = replicasOf(merged)
  if (known === undefined && !isUnclaimed(merged)) return { outcome: 'failed', replicas } as const
  if (known?.held) addClaims(disk, key, claims)
  else if (!isUnclaimed(merged)) return { outcome: 'revived', replicas } as const
  else collect(disk, key, merged)
  return { outcome: 'taken', replicas } as const
}
