/**
 * The two sides of the check on disk: the blocks that names reach, and the claims that nodes store. Both are
 * entries of one sorted set, ordered by slot and block, so that a single scan joins them.
 */
import { keyOf } from '@cairn/blocks'
import { type BlockKey, mergeClaims, REACHES, type Reach, type Register, slotOf } from '@cairn/core'
import { openScratchSet } from '@cairn/store'
import type { CID } from 'multiformats/cid'

/** Prefixes of entries: about a block, and about a block whose links a walk has followed. */
const [BLOCK, VISITED] = ['01', '02']
/** Kinds of entries about a block. */
const [REACHED, HELD, CLAIM] = ['00', '01', '02']
/** Hexadecimal digits of a name's number, and of a sequence. */
const NAME_DIGITS = 8
const SEQUENCE_DIGITS = 14

export interface StoredBlock {
  key: BlockKey
  held: boolean
  claims: readonly Register[]
}

export interface JoinedBlock<N> extends StoredBlock {
  reachedBy: Map<N, Reach>
}

/** Names are identified by their position in a list. */
export interface Ledger {
  addReached(name: number, reach: Reach, cids: readonly CID[]): Promise<void>
  /** Marks the blocks as visited for this name, and returns those that were not yet. */
  visit(name: number, cids: readonly CID[]): Promise<CID[]>
  addStored(blocks: readonly StoredBlock[]): Promise<void>
  join<N>(names: readonly N[]): AsyncGenerator<JoinedBlock<N>, void>
  close(): Promise<void>
}

const hex = (value: number, digits = 2): string => value.toString(16).padStart(digits, '0')

function prefixOf(key: BlockKey): string {
  return `${BLOCK}${hex(slotOf(key), 4)}${hex(key.length)}${key}`
}

export async function openLedger(directory: string): Promise<Ledger> {
  const set = await openScratchSet(directory)
  return {
    addReached(name, reach, cids) {
      const suffix = `${REACHED}${hex(name, NAME_DIGITS)}${hex(REACHES.indexOf(reach))}`
      return set.add(cids.map((cid) => `${prefixOf(keyOf(cid))}${suffix}`))
    },
    async visit(name, cids) {
      // By CID, not by key: the same bytes have other links under another codec.
      const entryOf = (cid: CID) => `${VISITED}${hex(name, NAME_DIGITS)}${hex(cid.code, 14)}${keyOf(cid)}`
      const distinct = [...new Map(cids.map((cid) => [entryOf(cid), cid]))]
      const isKnown = await set.has(distinct.map(([entry]) => entry))
      const fresh = distinct.filter((_, i) => !isKnown[i])
      await set.add(fresh.map(([entry]) => entry))
      return fresh.map(([, cid]) => cid)
    },
    addStored: (blocks) =>
      set.add(
        blocks.flatMap(({ key, claims }) => {
          const suffixes = claims.map(
            ({ claimant, sequence, live }) =>
              `${CLAIM}${hex(sequence, SEQUENCE_DIGITS)}${hex(+live)}${claimant}`
          )
          return (claims.length === 0 ? [HELD] : suffixes).map((suffix) => `${prefixOf(key)}${suffix}`)
        })
      ),
    async *join<N>(names: readonly N[]) {
      let block: (JoinedBlock<N> & { claims: Register[] }) | undefined
      for await (const entries of set.scan(BLOCK)) {
        for (const entry of entries) {
          const end = 8 + Number.parseInt(entry.slice(6, 8), 16)
          const key = entry.slice(8, end) as BlockKey
          if (block?.key !== key) {
            if (block !== undefined) yield merged(block)
            block = { key, held: false, claims: [], reachedBy: new Map() }
          }
          const [kind, rest] = [entry.slice(end, end + 2), entry.slice(end + 2)]
          if (kind === REACHED) addReach(block.reachedBy, names, rest)
          else block.held = true
          if (kind === CLAIM) block.claims.push(parseClaim(rest))
        }
      }
      if (block !== undefined) yield merged(block)
    },
    close: set.close
  }
}

function merged<N>(block: JoinedBlock<N>): JoinedBlock<N> {
  return block.claims.length > 1 ? { ...block, claims: mergeClaims([], block.claims) } : block
}

/** Entries sort by reach, so a name's first one is the strictest. */
function addReach<N>(reachedBy: Map<N, Reach>, names: readonly N[], text: string): void {
  const name = names[Number.parseInt(text.slice(0, NAME_DIGITS), 16)] as N
  if (!reachedBy.has(name)) reachedBy.set(name, REACHES[Number(text.slice(NAME_DIGITS))] as Reach)
}

function parseClaim(text: string): Register {
  const sequence = Number.parseInt(text.slice(0, SEQUENCE_DIGITS), 16)
  return { claimant: text.slice(SEQUENCE_DIGITS + 2), sequence, live: text[SEQUENCE_DIGITS + 1] === '1' }
}
