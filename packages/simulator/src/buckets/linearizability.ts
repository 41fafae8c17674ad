/**
 * Linearizability checker: Wing and Gong's search for a sequential order, with Lowe's memoization. An
 * operation with an unknown outcome may take effect at any time after its call, or never. Such operations are
 * tried only when no order fits without them, so that they rarely multiply the search.
 */

/** Configurations after which the search gives up. A linearizable history needs a few thousand. */
const VISITS_MAX = 300_000

export interface Operation<Command> {
  readonly command: Command
  /** Positions in the order of all calls and returns. */
  readonly calledAt: number
  /** Undefined if the outcome is unknown. */
  readonly returned: { readonly at: number; readonly result: string } | undefined
}

/** A sequential specification. Equal states must be equal strings. */
export type Model<Command> = (state: string, command: Command) => { state: string; result: string }

export type Verdict<Op> =
  | { type: 'linearizable' }
  /** `stuck`: the operation at which the longest valid order ends. `undecided`: the search gave up. */
  | { type: 'violated' | 'undecided'; stuck: Op; state: string }

interface Configuration {
  readonly state: string
  /** The completed operations that are ordered: all before `next`, and those in `ahead`. */
  readonly next: number
  readonly ahead: readonly number[]
  /** The unknown operations that have taken effect, one bit each. */
  readonly applied: bigint
}

export function checkLinearizable<Op extends Operation<unknown>>(
  history: readonly Op[],
  model: Model<Op['command']>,
  initial: string
): Verdict<Op> {
  const returnOf = (op: Op) => op.returned?.at ?? 0
  // In order of return, the first unordered operation is the deadline for whichever comes next.
  const completed = history.filter(({ returned }) => returned).sort((a, b) => returnOf(a) - returnOf(b))
  const unknown = history.filter(({ returned }) => returned === undefined)
  const concurrent = completed.map((op, first) =>
    [...completed.keys()].slice(first).filter((i) => (completed[i] as Op).calledAt < returnOf(op))
  )
  const seen = new Set<string>()
  const stack: Configuration[] = []
  /** Configurations whose unknown operations have not been tried, by `next`. */
  const deferred: Configuration[][] = []
  const visit = (one: Configuration): void => {
    const id = `${one.next} ${one.ahead} ${one.applied} ${one.state}`
    if (!seen.has(id)) stack.push(one)
    seen.add(id)
  }
  const orderCompleted = (from: Configuration): void => {
    for (const i of (concurrent[from.next] as number[]).toReversed()) {
      const op = completed[i] as Op
      if (from.ahead.includes(i)) continue
      const { state, result } = model(from.state, op.command)
      if (result !== op.returned?.result) continue
      const ahead = [...from.ahead, i].sort((a, b) => a - b)
      let { next } = from
      for (; ahead[0] === next; next++) ahead.shift()
      visit({ state, next, ahead, applied: from.applied })
    }
  }
  const applyUnknown = (from: Configuration): void => {
    for (const [i, { calledAt, command }] of unknown.entries()) {
      const applied = from.applied | (1n << BigInt(i))
      if (applied === from.applied || calledAt > returnOf(completed[from.next] as Op)) continue
      const { state } = model(from.state, command)
      if (state !== from.state) visit({ ...from, state, applied })
    }
  }
  let furthest: Configuration = { state: initial, next: 0, ahead: [], applied: 0n }
  visit(furthest)
  for (;;) {
    const one = stack.pop()
    if (one?.next === completed.length) return { type: 'linearizable' }
    const retry = one ? undefined : deferred.findLast((some) => some?.length > 0)?.shift()
    if (seen.size > VISITS_MAX || (one ?? retry) === undefined) {
      const type = seen.size > VISITS_MAX ? 'undecided' : 'violated'
      return { type, stuck: completed[furthest.next] as Op, state: furthest.state }
    }
    if (retry !== undefined) applyUnknown(retry)
    if (one === undefined) continue
    if (one.next > furthest.next) furthest = one
    deferred[one.next] ??= []
    deferred[one.next]?.push(one)
    orderCompleted(one)
  }
}
