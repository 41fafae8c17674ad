/**
 * Depth-first DAG traversal with bounded read-ahead. It is iterative and limits pending links, so a hostile
 * DAG can exhaust neither stack nor memory.
 */
import { badDag } from './dag-pb.ts'

/** Default read-ahead in blocks: 16 MiB of a file. */
export const READ_AHEAD_BLOCKS = 16
/** Items scanned for read-ahead candidates. Most directory entries are files that need no fetch. */
const SCANNED_MAX = 1_024
/** Limit on pending links. A directory of maximum block size has about 40,000. */
const PENDING_MAX = 262_144

export interface Walk<T, V> {
  /**
   * Fetches the item's data, usually a block. An error ends the walk when the item is reached. Returns
   * undefined if there is nothing to fetch, which uses no read-ahead slot.
   */
  fetch(item: T): Promise<V> | undefined
  /** True for an item that needs no fetch. Such items rarely trigger a read-ahead scan. */
  isBare?(item: T): boolean
  /** The items below this one, in order. */
  expand(item: T, value: V): readonly T[]
  /** True for an item to skip. Evaluated when the item is reached. */
  skip?(item: T): boolean
  /** True for an item that is not read ahead, because the walk may well end before it. */
  isDistant?(item: T): boolean
  readAhead?: number | undefined
}

interface Slot<T, V> {
  readonly item: T
  value: Promise<V> | undefined
}

/**
 * Pending items, the next one last. Slots below `floor` have not been fetched; `prefetched` counts fetches in
 * flight. The stack is rescanned when at most `scanAt` items remain, so that fetches are batched.
 */
interface Stack<T, V> {
  readonly slots: Slot<T, V>[]
  prefetched: number
  floor: number
  scanAt: number
}

export async function* depthFirst<T, V>(
  root: T,
  walk: Walk<T, V>
): AsyncGenerator<{ item: T; value: V }, void> {
  const readAhead = walk.readAhead ?? READ_AHEAD_BLOCKS
  const stack: Stack<T, V> = { slots: [], prefetched: 0, floor: 0, scanAt: 0 }
  push(stack, [root])
  for (let slot = pop(stack); slot !== undefined; slot = pop(stack)) {
    const { item } = slot
    if (walk.skip?.(item) === true) continue
    const value = (await (slot.value ?? fetchItem(walk, item))) as V
    const children = walk.expand(item, value)
    push(stack, children)
    if (children.some((one) => walk.isBare?.(one) !== true) || stack.slots.length <= stack.scanAt)
      prefetch(stack, walk, readAhead)
    yield { item, value }
  }
}

function fetchItem<T, V>(walk: Walk<T, V>, item: T): Promise<V> | undefined {
  return walk.isBare?.(item) === true ? undefined : walk.fetch(item)
}

function pop<T, V>(stack: Stack<T, V>): Slot<T, V> | undefined {
  const slot = stack.slots.pop()
  if (slot?.value !== undefined) stack.prefetched--
  stack.floor = Math.min(stack.floor, stack.slots.length)
  return slot
}

function push<T, V>(stack: Stack<T, V>, items: readonly T[]): void {
  if (stack.slots.length + items.length > PENDING_MAX)
    badDag(`the DAG has more than ${PENDING_MAX} pending links`)
  for (let i = items.length - 1; i >= 0; i--) stack.slots.push({ item: items[i] as T, value: undefined })
}

/**
 * Fetches the next `readAhead` items. At most as many earlier fetches are retained below them; the deepest
 * are dropped and fetched again later.
 */
function prefetch<T, V>(stack: Stack<T, V>, walk: Walk<T, V>, readAhead: number): void {
  const { slots } = stack
  const lowest = Math.max(0, slots.length - SCANNED_MAX)
  let at = slots.length
  for (let count = 0; count < readAhead && at > lowest;) {
    const slot = slots[--at] as Slot<T, V>
    if (walk.isDistant?.(slot.item) === true) break
    if (slot.value === undefined) {
      const isLeftOut = walk.isBare?.(slot.item) === true || walk.skip?.(slot.item) === true
      slot.value = isLeftOut ? undefined : walk.fetch(slot.item)
      if (slot.value === undefined) continue
      // the walk gets the error when it awaits this slot, unless it has ended early
      slot.value.catch(() => {})
      stack.prefetched++
    }
    count++
  }
  stack.scanAt = Math.floor((slots.length + at) / 2)
  stack.floor = Math.min(stack.floor, at)
  for (; stack.prefetched > 2 * readAhead; stack.floor++) {
    const slot = slots[stack.floor] as Slot<T, V>
    if (slot.value === undefined) continue
    slot.value = undefined
    stack.prefetched--
  }
}
