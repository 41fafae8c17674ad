/** Copies according to the inventories: those of given blocks, and the count for the whole network. */
import {
  type BlockKey,
  blockIdOf,
  blocksInFlight,
  CairnError,
  countDurable,
  type DurableCount,
  isAsleep,
  isClaimedCopy,
  isPeerOnline,
  isUncounted,
  listedBlocks,
  mayHaveClaimOf,
  onlineStoringMembers,
  ownersOf,
  ownerTagOf,
  type PeerId,
  type SlotRows,
  type SourceState,
  sleepingStoringMembers,
  slotOf
} from '@cairn/core'
import { type OwnKeysDeps, ownKeyIds } from '../shell/own-keys.ts'
import type { Shell } from '../shell/shell.ts'
import type { ListedCopies } from '../shell/sleep.ts'
import type { PeerReport } from './exchange.ts'
import { addBlock, type BlockSet, type InventoryTable } from './inventory-table.ts'

type CopiesDeps = Pick<Shell, 'id' | 'core'>

export type ListedCopiesDeps = OwnKeysDeps & Pick<Shell, 'core' | 'crypto'>

/** Has an entry for every key. */
export async function listedCopies(
  shell: ListedCopiesDeps,
  table: InventoryTable,
  keys: readonly BlockKey[]
): Promise<Map<BlockKey, ListedCopies>> {
  const { holders } = shell.core
  const stored = await table.readSlots(keys.map(slotOf))
  const origins = new Map([...table.sources().values()].map(({ number, origin }) => [number, origin]))
  const tagOf = (owner: PeerId) => ownerTagOf(owner, shell.crypto.sha256)
  const own = ownKeyIds(shell).map(tagOf)
  const nodesOf = (some: readonly { source: number }[]) =>
    some.flatMap(({ source }) => origins.get(source) ?? [])
  const isOnline = (node: PeerId) => isPeerOnline(holders, node)
  const isSleeper = (node: PeerId) => isAsleep(holders, node) && !isUncounted(holders, node)
  const copiesOf = (key: BlockKey, rows: SlotRows): ListedCopies => {
    const id = blockIdOf(key)
    const block = listedBlocks(rows).get(id) ?? { copies: [], isUnclaimed: false }
    const claimedBy = (tags: readonly number[]) =>
      nodesOf(block.copies.filter((copy) => isClaimedCopy(block, { owners: ownersOf(copy) }, tags)))
    const [nodes, claimed] = [nodesOf(block.copies), claimedBy(own)]
    const unnamed = nodesOf(block.copies.filter(({ claims }) => claims === undefined))
    const withTombstones = nodesOf(rows.filter(({ unclaimed }) => unclaimed.includes(id)))
    const online = nodes.filter(isOnline)
    return {
      asleep: nodes.filter(isSleeper),
      claimedAsleep: claimed.filter(isSleeper),
      asleepWithClaimOf: (owner) => claimedBy([tagOf(owner)]).filter(isSleeper),
      mayAwaitClaim: !shell.claimer.shared && !unnamed.some(isSleeper),
      isOnline: online.length > 0,
      online,
      isOnGoneNode: nodes.some((node) => !holders.standing.has(node)),
      unclaimedOnline: [...online, ...withTombstones.filter(isOnline)].filter((one) => !claimed.includes(one))
    }
  }
  return new Map(keys.map((key, i) => [key, copiesOf(key, stored[i] as SlotRows)]))
}

export async function unlistedBlocks(
  { core: { holders } }: CopiesDeps,
  table: InventoryTable,
  keys: readonly BlockKey[]
): Promise<Set<BlockKey>> {
  const storing = [...onlineStoringMembers(holders), ...sleepingStoringMembers(holders)]
  if (!storing.every((id) => table.sources().get(id)?.isComplete)) return new Set()
  const stored = await table.readSlots(keys.map(slotOf))
  const isListed = (key: BlockKey, rows: SlotRows): boolean =>
    rows.some(({ parts }) => parts.some(({ ids }) => ids.includes(blockIdOf(key))))
  return new Set(keys.filter((key, i) => !isListed(key, stored[i] as SlotRows)))
}

export async function withoutListedClaim(
  { core: { holders } }: CopiesDeps,
  table: InventoryTable,
  keys: readonly BlockKey[],
  claimants: readonly string[]
): Promise<Set<BlockKey>> {
  const stored = await table.readSlots(keys.map(slotOf))
  const sources = [...table.sources().values()]
  const present = sources.filter(({ origin }) => isPeerOnline(holders, origin) || isAsleep(holders, origin))
  const numbers = new Set(present.map(({ number }) => number))
  const isClaimed = (key: BlockKey, rows: SlotRows): boolean => {
    const { copies = [] } = listedBlocks(rows).get(blockIdOf(key)) ?? {}
    return copies.some((copy) => numbers.has(copy.source) && mayHaveClaimOf(copy, claimants))
  }
  return new Set(keys.filter((key, i) => !isClaimed(key, stored[i] as SlotRows)))
}

export interface CountPorts {
  /** Publishes this node's changes. */
  flush(): Promise<unknown>
  /** Has a peer publish its changes, and fetches them. */
  pull(peer: PeerId): Promise<PeerReport | undefined>
}

/**
 * A block that is being written is in some inventories before others. So a shortage is checked in two more
 * rounds: the first notes the blocks in flight, and the second sees all copies of the other blocks.
 */
export async function countCopies(
  shell: CopiesDeps,
  table: InventoryTable,
  ports: CountPorts,
  without: readonly PeerId[]
): Promise<DurableCount | undefined> {
  if (sleepingStoringMembers(shell.core.holders).length === 0) return undefined
  const count = async (excluded: BlockSet, lost: readonly PeerId[]) =>
    countDurable(await table.censusWithout(excluded), sourceStates(shell, table, lost))
  const unsettled: BlockSet = new Map()
  if (!(await refresh(shell, table, ports, new Map()))) return undefined
  if ((await count(unsettled, [])).short.length === 0) return await count(unsettled, without)
  table.watchers.add(unsettled)
  try {
    const isCurrent =
      (await refresh(shell, table, ports, unsettled)) && (await refresh(shell, table, ports, new Map()))
    return isCurrent ? await count(unsettled, without) : undefined
  } finally {
    table.watchers.delete(unsettled)
  }
}

/** Updates the inventories of the online nodes. Returns false if one of them is incomplete. */
async function refresh(
  { id: self, core }: CopiesDeps,
  table: InventoryTable,
  ports: CountPorts,
  inFlight: BlockSet
): Promise<boolean> {
  for (const key of blocksInFlight(core.writes)) addBlock(inFlight, slotOf(key), blockIdOf(key))
  const peers = [...core.holders.standing].flatMap(([id, { online }]) => (online && id !== self ? id : []))
  const pull = (peer: PeerId) =>
    ports.pull(peer).catch((error: unknown) => {
      if (!CairnError.is(error, 'UNREACHABLE')) throw error
      return undefined
    })
  const [reports] = await Promise.all([Promise.all(peers.map(pull)), ports.flush()])
  for (const { slot, id } of reports.flatMap((report) => report?.inFlight ?? [])) addBlock(inFlight, slot, id)
  const hasAnswered = (id: PeerId) => id === self || reports[peers.indexOf(id)] !== undefined
  return onlineStoringMembers(core.holders).every(
    (id) => hasAnswered(id) && table.sources().get(id)?.isComplete
  )
}

function sourceStates({ core }: CopiesDeps, table: InventoryTable, without: readonly PeerId[]) {
  const { holders } = core
  const states = new Map<number, SourceState>()
  for (const { origin, number } of table.sources().values()) {
    const isOnline = isPeerOnline(holders, origin)
    if (!isOnline && !isAsleep(holders, origin)) continue
    const isExcluded = without.includes(origin) || isUncounted(holders, origin)
    states.set(number, isExcluded ? 'excluded' : isOnline ? 'online' : 'asleep')
  }
  return states
}
