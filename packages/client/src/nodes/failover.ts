/** Failover of a request: the errors that another node may not have, and the error once all have failed. */
import { CairnError, type ErrorCode } from '@cairn/core'
import type { NodeAt } from './node-at.ts'

interface RankedNodes {
  ranked(): NodeAt[]
  avoid(node: NodeAt): void
}

/** Errors caused by the node or the network, so that another node may succeed. */
const FAILOVER_CODES: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'UNREACHABLE',
  'BUSY',
  'TIMEOUT',
  'BAD_MESSAGE',
  'INTERNAL',
  'UNAUTHORIZED',
  'FORBIDDEN',
  'WRONG_VERSION',
  'FULL',
  'READ_ONLY',
  'TOO_MANY_FILES',
  'DISK_FAILED',
  'STORE_DAMAGED',
  'LOCKED',
  'TOO_FEW_REPLICAS',
  'NO_PROVIDER',
  'BLOCK_CORRUPT',
  'BAD_CAR'
])

export function shouldFailOver(error: CairnError): boolean {
  return FAILOVER_CODES.has(error.code)
}

/** Yields each node once, by its rank at that moment. */
export function* byRank(nodes: Pick<RankedNodes, 'ranked'>): Generator<NodeAt, void> {
  for (const tried = new Set<NodeAt>(); ;) {
    const node = nodes.ranked().find((one) => !tried.has(one))
    if (node === undefined) return
    tried.add(node)
    yield node
  }
}

/** Tries the nodes in order until one answers. @throws the only error, or one that lists all */
export async function askAny<T>(nodes: RankedNodes, ask: (node: NodeAt) => Promise<T>): Promise<T> {
  const failures: { node: NodeAt; error: CairnError }[] = []
  for (const node of byRank(nodes)) {
    try {
      return await ask(node)
    } catch (error) {
      if (!CairnError.is(error) || !shouldFailOver(error)) throw error
      nodes.avoid(node)
      failures.push({ node, error })
    }
  }
  throw allFailed(failures)
}

/** Error codes by descending informativeness, for combining failures. */
const MOST_INFORMATIVE: readonly ErrorCode[] = [
  'BLOCK_CORRUPT',
  'BAD_CAR',
  'TOO_FEW_REPLICAS',
  'NO_PROVIDER',
  'FULL',
  'UNAUTHORIZED',
  'TIMEOUT',
  'BUSY'
]

/** Distinct failures listed in one error. */
const SHOWN_MAX = 3

/** Combines the errors of several nodes into one that names each node and its failure. */
export function allFailed(
  failures: readonly { node: NodeAt; error: CairnError }[],
  what = 'no node could answer'
): CairnError {
  const [first] = failures
  if (first === undefined) throw new RangeError('no failure')
  if (failures.length === 1) return first.error
  const errors = failures.map(({ error }) => error)
  const code =
    MOST_INFORMATIVE.find((code) => errors.some((error) => error.code === code)) ?? first.error.code
  // Group identical failures.
  const byMessage = Map.groupBy(failures, ({ node, error }) => error.message.replaceAll(node.url, 'it'))
  const summaries = [...byMessage].slice(0, SHOWN_MAX).map(([message, group]) => {
    const [{ node, error }] = group as [(typeof failures)[number]]
    if (group.length > 1) return `${group.length} nodes, such as ${node.url}: ${message}`
    return error.message.includes(node.url) ? error.message : `${node.url}: ${error.message}`
  })
  if (byMessage.size > SHOWN_MAX) summaries.push(`and ${byMessage.size - SHOWN_MAX} more`)
  const hint = errors.find((error) => error.code === code)?.shellHint
  return new CairnError(code, `${what}: ${summaries.join('; ')}`, {
    cause: new AggregateError(errors),
    ...(hint === undefined ? {} : { hint })
  })
}
