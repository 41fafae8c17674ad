/**
 * Linearizability checker for one object. Searches for an order of the operations, each taking effect between
 * its start and end, that explains every response. A lost write or two winners make that impossible.
 */

export interface Operation {
  kind: 'read' | 'put' | 'delete'
  startedMs: number
  endMs: number
  /** The ETag that a write required or a read returned; empty for no object. */
  expected: string
  /** The ETag after a write; empty for no object. */
  left: string
  /** `open`: no response arrived, so it may take effect at any time after its start, or never. */
  outcome: 'done' | 'refused' | 'open'
}

/** A partial order in the search: a bit set of the placed operations, and the resulting ETag. */
interface Order {
  linearized: bigint
  etag: string
}

/** Partial orders to try per operation before the search gives up. */
const ORDERS_PER_OPERATION_MAX = 100

/**
 * Returns an operation that fits in no order, or undefined if the history is linearizable.
 * @throws Error if the search reaches its limit
 */
export function unexplained(reported: readonly Operation[]): Operation | undefined {
  const all = reported.toSorted((a, b) => a.startedMs - b.startedMs)
  const known = new Set<string>()
  const orders: Order[] = [{ linearized: 0n, etag: '' }]
  let furthest: { missing: number; next: Operation | undefined } = { missing: Infinity, next: undefined }
  for (let order = orders.pop(); order !== undefined; order = orders.pop()) {
    const { linearized, etag } = order
    const left = all.flatMap((one, i) =>
      (linearized >> BigInt(i)) & 1n ? [] : [{ one, bit: 1n << BigInt(i) }]
    )
    const due = left.filter(({ one }) => one.outcome !== 'open')
    if (due.length === 0) return undefined
    const next = due.reduce((first, each) => (each.one.endMs < first.one.endMs ? each : first)).one
    if (due.length < furthest.missing) furthest = { missing: due.length, next }
    if (known.size > ORDERS_PER_OPERATION_MAX * all.length) {
      throw new Error(`no verdict after ${known.size} orders; stuck at ${JSON.stringify(furthest.next)}`)
    }
    const possible = left.filter(({ one }) => one.startedMs <= next.endMs && after(one, etag) !== undefined)
    // An operation that changes nothing can be placed greedily without losing a solution.
    const still = possible.find(({ one }) => one.kind === 'read' || one.outcome === 'refused')
    for (const { one, bit } of still === undefined ? possible : [still]) {
      const longer = { linearized: linearized | bit, etag: after(one, etag) as string }
      const name = `${longer.linearized.toString(36)} ${longer.etag}`
      if (!known.has(name)) orders.push(longer)
      known.add(name)
    }
  }
  return furthest.next
}

/** The ETag after the operation, or undefined if its outcome is impossible in this state. */
function after({ kind, expected, left, outcome }: Operation, etag: string): string | undefined {
  const isExpected = etag === expected
  if (kind === 'read') return isExpected ? etag : undefined
  if (outcome === 'refused') return isExpected ? undefined : etag
  // In S3, deleting a missing object succeeds. For an open delete that is the same as never taking effect,
  // and trying both would double the search with each of them.
  return isExpected || (kind === 'delete' && etag === '' && outcome === 'done') ? left : undefined
}
