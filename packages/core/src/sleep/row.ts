/**
 * A row of an inventory: the blocks that a node has in one slot, and the claims on them.
 *
 * Nodes of `OLDEST_RELEASE` pass batches on, and reject a field that they do not know. So the claims travel
 * where those nodes see no block: their bytes follow the `unclaimed` ids, in words of an id's size. A last
 * part without ids announces them. Its `replicas` is the version of their format, and its `bytes` the number
 * of words.
 */
import type { BlockKey } from '../base/block.ts'
import {
  bool,
  type Codec,
  type Decoded,
  decode,
  encode,
  list,
  type StructCodec,
  struct,
  u16,
  u32,
  varint
} from '../base/codec.ts'
import { CairnError } from '../base/errors.ts'
import { REPLICAS_MAX } from '../claims/claim.ts'
import { replicasCodec } from '../placement/partition.ts'

/** Blocks that a row lists, which suffices for 250 million on one node. Further ones stay unconfirmed. */
export const ROW_BLOCKS_MAX = 4_096
/** Claims that a row names, which suffices for 30 million blocks on one node. Each takes at most 19 bytes. */
const ROW_CLAIMS_MAX = 1_024
/** What those claims leave of the `ROW_BLOCKS_MAX` words. */
const UNCLAIMED_BESIDE_CLAIMS_MAX = 768
const CLAIMS_VERSION = 1
const WORD_BYTES = 6

/** The 48 bits of a block's digest that follow its slot. Within a slot they identify it. */
export type BlockId = number

export function blockIdOf(key: BlockKey): BlockId {
  return Number.parseInt(key.slice(8, 20), 16)
}

export const blockIdCodec: Codec<BlockId> = {
  write(out, id) {
    u16.write(out, Math.floor(id / 2 ** 32))
    u32.write(out, id % 2 ** 32)
  },
  read: (from) => u16.read(from) * 2 ** 32 + u32.read(from)
}

/** A claim or tombstone on a block. Its owner and its claimant are 32 bits of their hashes. */
export interface ListedClaim {
  id: BlockId
  owner: number
  claimant: number
  sequence: number
  live: boolean
}

export interface RowContent {
  /** The claimed blocks, by replication factor, with their total size. */
  parts: { replicas: number; bytes: number; ids: BlockId[] }[]
  /** Blocks whose claims have ended. A sleeper may still list them. */
  unclaimed: BlockId[]
  /** On the blocks of both lists. Absent if the node runs `OLDEST_RELEASE`, or if they do not fit. */
  claims?: ListedClaim[]
}

export function idsOf({ parts }: Pick<RowContent, 'parts'>): BlockId[] {
  return parts.flatMap(({ ids }) => ids)
}

export function hasSpaceForClaims({ parts, unclaimed }: RowContent, count: number): boolean {
  return (
    count <= ROW_CLAIMS_MAX && parts.length < REPLICAS_MAX && unclaimed.length <= UNCLAIMED_BESIDE_CLAIMS_MAX
  )
}

const blockIds = list(blockIdCodec, ROW_BLOCKS_MAX)
const packedCodec = struct({
  parts: list(struct({ replicas: replicasCodec, bytes: varint, ids: blockIds }), REPLICAS_MAX),
  unclaimed: blockIds
})
type Packed = Decoded<typeof packedCodec>

/** `block` is a position among the row's ids, those of the parts first. */
const claimsCodec = list(
  struct({ block: varint, owner: u32, claimant: u32, sequence: varint, live: bool }),
  ROW_CLAIMS_MAX
)

function pack({ parts, unclaimed, claims = [] }: RowContent): Packed {
  if (claims.length === 0) return { parts, unclaimed }
  const positions = new Map([...idsOf({ parts }), ...unclaimed].map((id, at) => [id, at]))
  const positioned = claims.map((claim) => ({ ...claim, block: positions.get(claim.id) as number }))
  const words = toWords(encode(claimsCodec, positioned))
  const marker = { replicas: CLAIMS_VERSION, bytes: words.length, ids: [] }
  return { parts: [...parts, marker], unclaimed: [...unclaimed, ...words] }
}

function unpack(packed: Packed): RowContent {
  const marker = packed.parts.at(-1)
  if (marker === undefined || marker.ids.length > 0) return packed
  const unclaimedCount = packed.unclaimed.length - marker.bytes
  if (unclaimedCount < 0) throw malformedClaims()
  const row = { parts: packed.parts.slice(0, -1), unclaimed: packed.unclaimed.slice(0, unclaimedCount) }
  if (marker.replicas !== CLAIMS_VERSION) return row
  const ids = [...idsOf(row), ...row.unclaimed]
  const positioned = claimsCodec.read({ bytes: fromWords(packed.unclaimed.slice(unclaimedCount)), offset: 0 })
  const claims = positioned.map(({ block, ...claim }) => {
    const id = ids[block]
    if (id === undefined) throw malformedClaims()
    return { id, ...claim }
  })
  return { ...row, claims }
}

const malformedClaims = () =>
  new CairnError('BAD_MESSAGE', 'malformed message: the claims of an inventory row')

function toWords(bytes: Uint8Array): number[] {
  const padded = new Uint8Array(WORD_BYTES * Math.ceil(bytes.length / WORD_BYTES))
  padded.set(bytes)
  return Array.from({ length: padded.length / WORD_BYTES }, (_, at) =>
    decode(blockIdCodec, padded.subarray(WORD_BYTES * at, WORD_BYTES * (at + 1)))
  )
}

function fromWords(words: readonly number[]): Uint8Array {
  const bytes = new Uint8Array(WORD_BYTES * words.length)
  for (const [at, word] of words.entries()) bytes.set(encode(blockIdCodec, word), WORD_BYTES * at)
  return bytes
}

/** The codec of a row that begins with these fields. */
export function rowCodecWith<Fields>(fields: StructCodec<Fields>): Codec<Fields & RowContent> {
  return {
    write(out, row) {
      fields.write(out, row)
      packedCodec.write(out, pack(row))
    },
    read: (from) => ({ ...fields.read(from), ...unpack(packedCodec.read(from)) })
  }
}

export const rowCodec = rowCodecWith(struct({ slot: u16 }))
export type Row = Decoded<typeof rowCodec>
