/** The rows of a node's own inventory, and the limit on its log. */
import { groupOf } from '../anti-entropy/messages.ts'
import type { LocalSummaries } from '../anti-entropy/state.ts'
import type { BlockKey } from '../base/block.ts'
import { isUnclaimed, type Register } from '../claims/claim.ts'
import { ANY_CLAIMANT, byBlock, type SlotRows, taggedRegister, tombstoneOf } from './listed-copies.ts'
import {
  type BlockId,
  blockIdOf,
  hasSpaceForClaims,
  idsOf,
  type ListedClaim,
  ROW_BLOCKS_MAX,
  type Row
} from './row.ts'

/** The log may take this much per stored block, twice a row with two claims, and this much more. */
const LOG_LIMIT = { bytesPerBlock: 96, bytes: 64 * 1024 }
/** Live claims that a row names for one block. Beyond that it names only their owners. */
const BLOCK_CLAIMS_MAX = 8
/** Stands for all claims of an owner. No tombstone ends it. */
const ANY_CLAIM = { claimant: ANY_CLAIMANT, sequence: 0, live: true }

/** Beyond this size, the rows that the oldest batches still supply are published again. */
export function logBytesMax(storedBlocks: number): number {
  return LOG_LIMIT.bytes + LOG_LIMIT.bytesPerBlock * storedBlocks
}

interface KnownBlock {
  key: BlockKey
  claims: readonly Register[]
}

/** A slot of the local store. */
export interface ListedSlot {
  slot: number
  heads: readonly (KnownBlock & { size: number; replicas: number })[]
  /** Blocks of which only tombstones are left, such as those collected since the slot was last published. */
  collected: readonly KnownBlock[]
  /** The tag of each live claimant's owner. */
  owners: ReadonlyMap<string, number>
}

/**
 * The row to publish for a slot. Undefined if the published one says as much.
 * @param source the number of this node's own source among `rows`
 */
export function changedRow(listed: ListedSlot, rows: SlotRows, source: number): Row | undefined {
  const { slot, heads, collected } = listed
  const published = rows.find((row) => row.source === source) ?? { parts: [], unclaimed: [], claims: [] }
  const others = rows.filter((row) => row !== published)
  const claimed = heads.filter(({ claims }) => !isUnclaimed(claims)).slice(0, ROW_BLOCKS_MAX)
  const parts = partsOf(claimed)
  const listedElsewhere = new Set(others.flatMap(idsOf))
  for (const id of idsOf({ parts })) listedElsewhere.delete(id)
  const known = [...heads, ...collected]
  const tombstoned = known.filter(({ claims }) => isUnclaimed(claims)).map(({ key }) => blockIdOf(key))
  const unclaimed = [...new Set([...published.unclaimed, ...tombstoned])]
    .filter((id) => listedElsewhere.has(id))
    .slice(0, ROW_BLOCKS_MAX)

  const live = claimed.flatMap((block) => liveClaimsOf(block, listed.owners))
  const before = published.claims ?? []
  const ids = new Set([...idsOf({ parts }), ...unclaimed])
  const claimsElsewhere = others.flatMap(({ claims = [] }) => claims.filter(({ id }) => ids.has(id)))
  const all = [...live, ...tombstonesFor(claimsElsewhere, { known, live, before })]
  const claims = hasSpaceForClaims({ parts, unclaimed }, all.length) ? all : []
  const row = { slot, parts, unclaimed, claims }
  return saysAsMuch({ ...published, claims: before }, row) ? undefined : row
}

function liveClaimsOf({ key, claims }: KnownBlock, owners: ListedSlot['owners']): ListedClaim[] {
  const id = blockIdOf(key)
  const live = claims.flatMap((claim) => {
    const owner = claim.live ? owners.get(claim.claimant) : undefined
    return owner === undefined ? [] : { id, owner, ...taggedRegister(claim) }
  })
  if (live.length <= BLOCK_CLAIMS_MAX) return live
  return [...new Set(live.map(({ owner }) => owner))].map((owner) => ({ id, owner, ...ANY_CLAIM }))
}

/**
 * This node's tombstones for the claims that other rows name as live. It names none while the same owner has
 * another claim here, because the other node will get that claim together with the tombstone.
 */
function tombstonesFor(
  elsewhere: readonly ListedClaim[],
  { known, live, before }: { known: readonly KnownBlock[]; live: ListedClaim[]; before: ListedClaim[] }
): ListedClaim[] {
  const stored = new Map<BlockId, readonly Register[]>(known.map((one) => [blockIdOf(one.key), one.claims]))
  const [liveHere, published] = [byBlock(live), byBlock(before)]
  const tombstones = new Map<string, ListedClaim>()
  for (const claim of elsewhere) {
    const { id, owner, claimant } = claim
    if (!claim.live || liveHere.get(id)?.some((one) => one.owner === owner)) continue
    const registers = [...(stored.get(id) ?? []).map(taggedRegister), ...(published.get(id) ?? [])]
    const sequence = tombstoneOf(claim, registers)?.sequence
    if (sequence === undefined) continue
    tombstones.set(`${id} ${claimant}`, { id, owner, claimant, sequence, live: false })
  }
  return [...tombstones.values()]
}

/** What has ended stays true, so a row is not published only to drop that. */
function saysAsMuch(published: Required<Omit<Row, 'slot'>>, row: Required<Row>): boolean {
  const textOf = ({ id, owner, claimant, sequence, live }: ListedClaim) =>
    `${id} ${owner} ${claimant} ${sequence} ${live}`
  const liveCount = ({ claims }: Pick<typeof row, 'claims'>) => claims.filter(({ live }) => live).length
  const [claims, unclaimed] = [new Set(published.claims.map(textOf)), new Set(published.unclaimed)]
  return (
    JSON.stringify(row.parts) === JSON.stringify(published.parts) &&
    liveCount(row) === liveCount(published) &&
    row.claims.every((claim) => claims.has(textOf(claim))) &&
    row.unclaimed.every((id) => unclaimed.has(id))
  )
}

function partsOf(heads: ListedSlot['heads']): Row['parts'] {
  const parts = new Map<number, Row['parts'][number]>()
  for (const { key, size, replicas } of heads) {
    const part = parts.get(replicas) ?? { replicas, bytes: 0, ids: [] }
    part.bytes += size
    part.ids.push(blockIdOf(key))
    parts.set(replicas, part)
  }
  return [...parts.values()]
}

/** 32 bits of a slot's fingerprints, or 0 if it is empty. After a restart they show which rows are stale. */
export function slotChecksumOf({ byGroup }: Pick<LocalSummaries, 'byGroup'>, slot: number): number {
  let checksum = 0
  for (const summary of byGroup[groupOf(slot)] ?? []) {
    if (summary.slot === slot)
      checksum = ((checksum ^ Number.parseInt(summary.fingerprint.slice(0, 8), 16)) | 1) >>> 0
  }
  return checksum
}
