/**
 * The search for blocks with too few copies (`core/src/sleep/shortages.ts`). It reads the inventories of the
 * slots that have changed, and of all slots only after a node has gone. An inventory has short ids, so a
 * source supplies the keys. The core then fetches these blocks before any others.
 */
import {
  type BlockKey,
  blockIdCodec,
  blockIdOf,
  blockKeyCodec,
  hasSpaceToStandIn,
  inRepairOrder,
  isUnclaimed,
  isUncounted,
  lacksShortBlocks,
  list,
  listedBlocks,
  onlineStoringMembers,
  overloadedSources,
  type PeerId,
  type Register,
  ROW_BLOCKS_MAX,
  type Shortage,
  type ShortageView,
  SLOTS,
  shortagesOfSlot,
  sleepingStoringMembers,
  slotOf,
  struct,
  taggedRegister,
  tombstoneOf,
  u16,
  varint,
  WRITE_WAIT_MS
} from '@cairn/core'
import { coalesce } from '../base/batcher.ts'
import { freeBytesOf } from '../home/free-bytes.ts'
import { type QueryDeps, queryNodes, serveQuery } from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'
import type { InventoryTable } from './inventory-table.ts'

type ShortageRepairDeps = QueryDeps & Pick<Shell, 'store'>

/** Shortages that the core is given at a time: minutes of a home line. */
const QUEUED_MAX = 512
/** Slots per read of the inventories or the store. */
const READ_SLOTS = 256
/** Minimum interval between reviews, ms. */
const REVIEW_INTERVAL_MS = 250
/** The time that sleeping holders get to fetch a new block, before a member stands in for them, ms. */
const HOLDER_WAIT_MS = 12 * 3_600_000
/** A peer that has slept within this time is taken for a laptop, ms. */
const STEADY_MS = 7 * 86_400_000

const KEYS = {
  subject: 'inventory-keys',
  request: struct({ blocks: list(struct({ slot: u16, id: blockIdCodec }), QUEUED_MAX) }),
  response: struct({ blocks: list(struct({ key: blockKeyCodec, size: varint }), QUEUED_MAX) }),
  workMs: 5_000
}

type View = ShortageView & { mayStandIn: boolean }
type Identity = { key: BlockKey; size: number }
const nameOf = ({ slot, id }: Pick<Shortage, 'slot' | 'id'>): string => `${slot} ${id}`
const nameOfKey = (key: BlockKey): string => nameOf({ slot: slotOf(key), id: blockIdOf(key) })

export interface ShortageRepair {
  serve(): void
  /** Call after the first pull from a peer. The blocks that it has shown are not those of running puts. */
  onCaughtUp(): void
  /** Gives the core the current shortages. @throws CairnError if the inventories or the store fail */
  review(): Promise<void>
}

/** A slot that may have a shortage is in `due` or in one of the sets, or among the table's changed slots. */
interface State {
  readonly shell: ShortageRepairDeps
  readonly table: InventoryTable
  republish(keys: readonly BlockKey[]): void
  readonly due: Map<number, Shortage[]>
  /** To be read when the queue has space. */
  readonly backlog: Set<number>
  /** To be read when the placement changes. */
  readonly waiting: Set<number>
  /** To be read at this time, in its order. Puts may still be writing their new blocks. */
  readonly written: Map<number, number>
  /** The same for the slots whose new blocks are left to their holders. */
  readonly recent: Map<number, number>
  /** The sources that counted at the last review, and the placement then. */
  counted: readonly number[] | undefined
  placement: string
  readonly sleptMs: Map<PeerId, number>
  identities: Map<string, Identity>
}

/** @param republish has this node's inventory name the tombstones of these blocks */
export function createShortageRepair(
  shell: ShortageRepairDeps,
  table: InventoryTable,
  republish: State['republish']
): ShortageRepair {
  const state: State = {
    shell,
    table,
    republish,
    due: new Map(),
    backlog: new Set(),
    waiting: new Set(),
    written: new Map(),
    recent: new Map(),
    counted: undefined,
    placement: '',
    sleptMs: new Map(),
    identities: new Map()
  }
  const reviewOnce = coalesce(() => review(state), REVIEW_INTERVAL_MS)
  return {
    serve: () => serveQuery(shell, KEYS, async ({ blocks }) => ({ blocks: await keysOf(shell, blocks) })),
    onCaughtUp: () => holdBack(state, [[state.recent, HOLDER_WAIT_MS]]),
    review: () => reviewOnce('')
  }
}

async function review(state: State): Promise<void> {
  const { shell, table, due, backlog } = state
  const { holders } = shell.core
  const storing = [...onlineStoringMembers(holders), ...sleepingStoringMembers(holders)]
  // A node whose inventory has arrived only in part may have any block.
  if (!storing.every((id) => table.sources().get(id)?.isComplete)) return await queue(state, [])
  const origins = new Map([...table.sources().values()].map(({ number, origin }) => [number, origin]))
  const nodes = { self: shell.id, holders, origins }
  // A store that is in use compacts only what it must, so its free bytes stay close to the headroom.
  const freeBytes = freeBytesOf(shell.store) + (shell.store.reclaimableBytes?.() ?? 0)
  const space = { freeBytes, capacity: shell.store.usage().capacity }
  const view = { ...nodes, mayStandIn: hasSpaceToStandIn(nodes, table.census(), space) }
  followPlacement(state, view)
  takeChanges(state)
  const { changedSlots } = table
  // Changed slots have the new blocks, which do not wait for the backlog.
  while (changedSlots.size > 0) await readSlots(state, view, changedSlots, 2 * QUEUED_MAX)
  while (backlog.size > 0 && due.size < QUEUED_MAX) await readSlots(state, view, backlog, Infinity)
  const steady = steadyPeers(state)
  const overloadedAmong = overloadedSources(view, table.census(), steady)
  const first = inRepairOrder(holders, [...due.values()].flat(), steady).slice(0, QUEUED_MAX)
  await queue(
    state,
    first.map((shortage) => ({ ...shortage, overloaded: overloadedAmong(shortage) }))
  )
}

/** A new placement may change this member's duties, and a source that has gone may leave any block short. */
function followPlacement(state: State, view: View): void {
  const { table, due, backlog, waiting, counted: before } = state
  const { holders, origins } = view
  const placement = `${holders.version} ${view.mayStandIn}`
  if (state.placement !== placement) {
    state.placement = placement
    for (const slot of due.keys()) table.changedSlots.add(slot)
    for (const slot of waiting) backlog.add(slot)
    waiting.clear()
  }
  const counted = [...origins].flatMap(([number, origin]) =>
    holders.standing.has(origin) && !isUncounted(holders, origin) ? number : []
  )
  state.counted = counted
  if (!lacksShortBlocks(view, table.census())) {
    for (const slots of [
      due,
      backlog,
      waiting,
      state.written,
      state.recent,
      table.grownSlots,
      table.changedSlots
    ])
      slots.clear()
  } else if (before === undefined || before.some((number) => !counted.includes(number))) {
    for (let slot = 0; slot < SLOTS; slot++) backlog.add(slot)
  }
}

/** Starts these waits for the slots that have new blocks. */
function holdBack({ table }: State, waits: readonly [Map<number, number>, number][]): void {
  const nowMs = performance.now()
  for (const [slots, waitMs] of waits)
    for (const slot of table.grownSlots) if (!slots.has(slot)) slots.set(slot, nowMs + waitMs)
  table.grownSlots.clear()
}

function takeChanges(state: State): void {
  const { table, written, recent } = state
  holdBack(state, [
    [written, WRITE_WAIT_MS],
    [recent, HOLDER_WAIT_MS]
  ])
  for (const slots of [written, recent]) {
    for (const [slot, untilMs] of slots) {
      if (untilMs > performance.now()) break
      slots.delete(slot)
      table.changedSlots.add(slot)
    }
  }
}

/** Moves some slots from a set to where they now belong. */
async function readSlots(state: State, view: View, from: Set<number>, dueMax: number): Promise<void> {
  const { table, due, backlog, waiting, written } = state
  const slots: number[] = []
  for (const slot of from) {
    from.delete(slot)
    if (slots.push(slot) === READ_SLOTS) break
  }
  const rows = await table.readSlots(slots)
  for (const [i, slot] of slots.entries()) {
    due.delete(slot)
    if (written.has(slot) || table.grownSlots.has(slot)) continue
    const found = shortagesOfSlot(view, slot, rows[i] ?? [], state.recent.has(slot))
    if (found.isWaiting) waiting.add(slot)
    if (found.due.length === 0) continue
    if (due.size < dueMax) due.set(slot, found.due)
    else backlog.add(slot)
  }
}

function steadyPeers({ shell: { id: self, core }, sleptMs }: State): PeerId[] {
  const nowMs = performance.now()
  for (const peer of sleepingStoringMembers(core.holders)) sleptMs.set(peer, nowMs)
  return onlineStoringMembers(core.holders).filter(
    (peer) => peer !== self && nowMs > (sleptMs.get(peer) ?? Number.NEGATIVE_INFINITY) + STEADY_MS
  )
}

/** The store is ahead of this node's inventory, and also knows the blocks whose claims have ended. */
async function queue(
  state: State,
  shortages: readonly (Shortage & { overloaded: PeerId[] })[]
): Promise<void> {
  const { shell } = state
  await identify(state, shortages)
  const identified = shortages.flatMap((shortage) => {
    const identity = state.identities.get(nameOf(shortage))
    return identity === undefined ? [] : { ...shortage, ...identity }
  })
  const heads = identified.length === 0 ? [] : await shell.store.knownHeads(identified.map(({ key }) => key))
  const blocks: typeof identified = []
  const garbage: BlockKey[] = []
  for (const [i, block] of identified.entries()) {
    const claims = heads[i]?.claims
    if (claims !== undefined && !isUnclaimed(claims)) continue
    if (claims === undefined || (await hasNewClaim(state, block, claims))) blocks.push(block)
    else garbage.push(block.key)
  }
  // This node's row may date from before the others listed such a block, and then does not name it.
  if (garbage.length > 0) state.republish(garbage)
  if (blocks.length + shell.core.fetches.wants.shortages.size > 0)
    shell.dispatch({ type: 'shortages', blocks })
}

/** Whether an inventory names a claim that these tombstones do not end. */
async function hasNewClaim(
  { table }: State,
  { slot, id }: Shortage,
  tombstones: readonly Register[]
): Promise<boolean> {
  const [rows = []] = await table.readSlots([slot])
  const known = tombstones.map(taggedRegister)
  const copies = listedBlocks(rows).get(id)?.copies ?? []
  return copies.some(({ claims = [] }) => claims.some((claim) => !tombstoneOf(claim, known)))
}

/** Asks the sources for the keys that are not yet known. One that fails is asked again at the next review. */
async function identify(state: State, shortages: readonly Shortage[]): Promise<void> {
  const names = new Set(shortages.map(nameOf))
  const identities = new Map([...state.identities].filter(([name]) => names.has(name)))
  state.identities = identities
  const unknown = shortages.filter((shortage) => !identities.has(nameOf(shortage)))
  const bySource = Map.groupBy(unknown, ({ sources }) => sources[0] as PeerId)
  const ask = async ([source, blocks]: [PeerId, Shortage[]]): Promise<void> => {
    const { answers } = await queryNodes(state.shell, KEYS, { blocks }, [source])
    for (const identity of answers.get(source)?.blocks ?? [])
      identities.set(nameOfKey(identity.key), identity)
  }
  await Promise.all([...bySource].map(ask))
}

async function keysOf(
  { store }: ShortageRepairDeps,
  blocks: readonly Pick<Shortage, 'slot' | 'id'>[]
): Promise<Identity[]> {
  const names = new Set(blocks.map(nameOf))
  const slots = [...new Set(blocks.map(({ slot }) => slot))].sort((a, b) => a - b)
  const lists = await store.lists(slots, ROW_BLOCKS_MAX)
  const heads = [...lists.values()].flat()
  return heads.filter(({ key, claims }) => !isUnclaimed(claims) && names.delete(nameOfKey(key)))
}
