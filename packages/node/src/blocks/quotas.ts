/**
 * Per-owner usage in a public network, the input of core's `overQuota`. Pushed blocks are added as they
 * arrive; a periodic recount accounts for deletions.
 */
import { chargeOf, overQuota, ownerOfClaim, type PeerId, type QuotaContext, SLOTS } from '@cairn/core'
import type { BlockHead, Entry, Store } from '@cairn/store'
import { asCairnError } from '../base/errors.ts'
import type { Shell } from '../shell/shell.ts'
import { blocksIn, ownerOf } from './owners.ts'

export type QuotasDeps = Pick<Shell, 'id' | 'network' | 'core' | 'store' | 'during' | 'log'>

/** Interval between recounts, ms. Deleted blocks count against their owner until then. A guess. */
const COUNT_MS = 6 * 3_600_000
/** Claimants whose owners are remembered from one count to the next, at some 200 bytes each. A guess. */
const KNOWN_MAX = 100_000

export interface Quotas {
  /** Reasons for refusing pushed blocks, by key. The other blocks are charged to their owners. */
  refuse(entries: readonly Entry[]): Map<Entry['key'], string>
}

export function createQuotas(shell: QuotasDeps): Quotas {
  let charged = new Map<PeerId, number>()
  /** Charged since the present count began, which may not have seen them. */
  let fresh = new Map<PeerId, number>()
  let owners = new Map<string, PeerId>()
  let countedMs = Number.NEGATIVE_INFINITY
  const recount = async (): Promise<void> => {
    fresh = new Map()
    const counted = await countAll(shell.store, owners)
    owners = counted.owners
    for (const [owner, bytes] of fresh) charge(counted.charged, owner, bytes)
    charged = counted.charged
  }
  const currentContext = (): QuotaContext | undefined => {
    const { seating } = shell.core.holders
    const rules = shell.network.genesis?.rules
    if (seating === undefined || rules === undefined) return undefined
    const { config, placementRecord } = shell.core
    return {
      rules,
      seating,
      self: shell.id,
      replicas: config.replicas,
      capacity: placementRecord.capacity,
      charged
    }
  }
  return {
    refuse(entries) {
      const refused = new Map<Entry['key'], string>()
      const context = currentContext()
      if (context === undefined) return refused
      if (performance.now() > countedMs + COUNT_MS) {
        countedMs = performance.now()
        const failed = (error: unknown) =>
          shell.log('warn', `cannot count usage by owner: ${asCairnError(error).message}`)
        void shell.during(recount().catch(failed))
      }
      for (const { key, claims, bytes, uncompressedSize } of entries) {
        const claim = claims.find(({ live }) => live)
        if (claim === undefined || bytes === undefined) continue
        const owner = ownerOfClaim(claim.proof)
        const size = chargeOf(uncompressedSize ?? bytes.length)
        const why = overQuota({ ...context, charged }, owner, size)
        if (why !== undefined) refused.set(key, why)
        else for (const sums of [charged, fresh]) charge(sums, owner, size)
      }
      return refused
    }
  }
}

function charge(sums: Map<PeerId, number>, owner: PeerId, bytes: number): void {
  sums.set(owner, (sums.get(owner) ?? 0) + bytes)
}

/**
 * Scans the index, and reads one proof per unknown claimant. Returns the bytes per owner and a bounded map
 * from claimants to owners.
 */
export async function countAll(store: Store, known: ReadonlyMap<string, PeerId>, knownMax = KNOWN_MAX) {
  const owners = new Map<string, PeerId>()
  const charged = new Map<PeerId, number>()
  for await (const heads of blocksIn(store, 0, SLOTS)) {
    for (const [claimant, { bytes, key }] of sumsOf(heads)) {
      const owner = owners.get(claimant) ?? known.get(claimant) ?? (await ownerOf(store, claimant, key))
      if (owner === undefined) continue // deleted meanwhile
      if (owners.size < knownMax) owners.set(claimant, owner)
      charge(charged, owner, bytes)
    }
  }
  return { owners, charged }
}

/** Per claimant, the bytes among these blocks and one of their keys. */
function sumsOf(heads: readonly BlockHead[]): Map<string, { bytes: number; key: BlockHead['key'] }> {
  const sums = new Map<string, { bytes: number; key: BlockHead['key'] }>()
  for (const { key, size, claims } of heads) {
    for (const { claimant, live } of claims) {
      if (live) sums.set(claimant, { key, bytes: (sums.get(claimant)?.bytes ?? 0) + chargeOf(size) })
    }
  }
  return sums
}
