/**
 * Lookup of surplus replicas (hinted handoffs and mirrors), which tallies do not count. Used by what-if
 * queries before a block is called lost, and to decide that a corrupt replica needs no replacement.
 */
import {
  type AtRiskKey,
  actingHolders,
  type BlockKey,
  type Count,
  type PeerId,
  slotOf,
  type Tally
} from '@cairn/core'
import {
  type AnswerTo,
  askCore,
  type CoreRequestDeps,
  INQUIRY_KEYS,
  inquire,
  onlineNodes
} from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'

type SurplusDeps = CoreRequestDeps & Pick<Shell, 'id' | 'core'>

/** Limit on blocks looked up by key. For the rest, only holders count. */
const KEYS_MAX = 65_536
/** Limit on pages per node. With one key per placement group, that is `KEYS_MAX` keys. */
const PAGES_MAX = 256

interface AtRiskReports {
  keys: Map<BlockKey, AtRiskKey>
  /** Includes duplicates: two nodes may report surplus replicas of the same block. */
  count: Count
}

/** Corrects the tally for apparently lost blocks that have a surplus replica. */
export async function countSurplusReplicas(
  shell: SurplusDeps,
  tally: Tally,
  without: readonly PeerId[]
): Promise<Tally> {
  if (!tally.short.some(({ copies, blocks }) => copies === 0 && blocks > 0)) return tally
  const atRisk = await atRiskKeys(shell, without)
  const lost = new Set(without)
  const copiesLeft = new Map<BlockKey, number>()
  const keys = [...atRisk.keys.keys()]
  for (let i = 0; i < keys.length; i += INQUIRY_KEYS) {
    const some = keys.slice(i, i + INQUIRY_KEYS)
    const { holders } = await inquire(shell, some)
    for (const key of some)
      copiesLeft.set(key, (holders.get(key) ?? []).filter((peer) => !lost.has(peer)).length)
  }
  return correctedTally(tally, atRisk, copiesLeft)
}

/** Blocks with no holder left, as reported by every online node, including those treated as lost. */
async function atRiskKeys(shell: SurplusDeps, without: readonly PeerId[]): Promise<AtRiskReports> {
  const atRisk: AtRiskReports = { keys: new Map(), count: { blocks: 0, bytes: 0 } }
  for (const id of onlineNodes(shell)) {
    let from: number | undefined = 0
    for (let pages = 0; from !== undefined && pages < PAGES_MAX && atRisk.keys.size < KEYS_MAX; pages++) {
      const page: AnswerTo<'list-at-risk'> = await askCore(shell, 'list-at-risk', { of: id, without, from })
      for (const one of page.keys ?? []) {
        atRisk.keys.set(one.key, one)
        addTo(atRisk.count, one.size, 1)
      }
      from = page.next
    }
  }
  return atRisk
}

/** Moves the looked-up blocks to their actual replica counts. */
function correctedTally(
  tally: Tally,
  { keys, count }: AtRiskReports,
  copiesLeft: ReadonlyMap<BlockKey, number>
): Tally {
  const total = { blocks: tally.blocks - count.blocks, bytes: tally.bytes - count.bytes }
  const short = new Map(tally.short.map(({ copies, ...one }) => [copies, one]))
  const none = short.get(0) ?? { blocks: 0, bytes: 0 }
  short.set(0, {
    blocks: Math.max(0, none.blocks - count.blocks),
    bytes: Math.max(0, none.bytes - count.bytes)
  })
  const enough = new Map(tally.enough.map(({ copies, ...one }) => [copies, one]))
  for (const { key, size, replicas } of keys.values()) {
    const copies = copiesLeft.get(key) ?? 0
    addTo(total, size, 1)
    const [counts, at] = copies < replicas ? [short, copies] : [enough, replicas]
    const one = counts.getOrInsert(at, { blocks: 0, bytes: 0 })
    addTo(one, size, 1)
  }
  return { ...tally, ...total, short: entriesOf(short), enough: entriesOf(enough) }
}

/** Sorted by replica count, lowest first. */
function entriesOf(counts: ReadonlyMap<number, Count>): Tally['short'] {
  const some = [...counts].filter(([, { blocks }]) => blocks > 0).sort(([a], [b]) => a - b)
  return some.map(([copies, one]) => ({ copies, ...one }))
}

function addTo(count: Count, size: number, blocks: number): void {
  count.blocks += blocks
  count.bytes += size
}

/** Selects the lost replicas that were surplus and that N other nodes hold. */
export async function retainedByOthers(
  shell: SurplusDeps,
  some: readonly { key: BlockKey; replicas: number }[]
): Promise<ReadonlySet<BlockKey>> {
  const { holders } = shell.core
  const surplus = some.filter(({ key, replicas }) => {
    return replicas > 0 && !actingHolders(holders, slotOf(key), replicas).includes(shell.id)
  })
  if (surplus.length === 0) return new Set()
  const atRisk = await inquire(
    shell,
    surplus.map(({ key }) => key)
  )
  const others = (key: BlockKey) => (atRisk.holders.get(key) ?? []).filter((peer) => peer !== shell.id).length
  return new Set(surplus.flatMap(({ key, replicas }) => (others(key) >= replicas ? [key] : [])))
}
