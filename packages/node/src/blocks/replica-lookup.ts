/**
 * Lookup of the replicas of blocks, and of the claims on them. Each block's holders are asked first. Only a
 * block that they do not all have is looked for on every node, so the usual cost does not grow with the
 * network.
 */
import {
  actingHolders,
  type BlockKey,
  blockKeyCodec,
  decode,
  encode,
  list,
  oneOf,
  type PeerId,
  slotOf,
  struct,
  text
} from '@cairn/core'
import {
  callNodes,
  INQUIRY_KEYS,
  inquire,
  onlineNodes,
  type QueryDeps,
  serveQuery
} from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'

export type ReplicaLookupDeps = QueryDeps & Pick<Shell, 'store' | 'sleepers'>

/** A pin has the most, with seven uploads. Its own claimant, which comes first, is then left out. */
const CLAIMANTS_MAX = 7
const CLAIMANT_CHARS = 66
const REPLICA_STATES = ['absent', 'unclaimed', 'claimed'] as const
type ReplicaState = (typeof REPLICA_STATES)[number]

const REPLICA_QUERY = {
  subject: 'replicas',
  request: struct({
    keys: list(blockKeyCodec, INQUIRY_KEYS),
    claimants: list(text(CLAIMANT_CHARS), CLAIMANTS_MAX)
  }),
  response: struct({ states: list(oneOf(REPLICA_STATES), INQUIRY_KEYS) }),
  /** The keys of a lookup take 17 kB for each of N holders, which share a line of 256 kbit/s with repair. */
  workMs: 10_000
}

export interface Replicas {
  /** The online nodes that have the block, and the sleepers that have confirmed it. */
  readonly holders: readonly PeerId[]
  /** Whether online holders have the block, and none of them has a live claim of the claimants. */
  readonly isUnclaimed: boolean
}

export function serveReplicaLookup(shell: Pick<Shell, 'rpcHandlers' | 'store'>): void {
  serveQuery(shell, REPLICA_QUERY, async ({ keys, claimants }) => ({
    states: await localStates(shell, keys, claimants)
  }))
}

async function localStates(
  { store }: Pick<Shell, 'store'>,
  keys: readonly BlockKey[],
  claimants: readonly string[]
): Promise<ReplicaState[]> {
  return (await store.heads(keys)).map((head) => {
    if (head === undefined) return 'absent'
    return head.claims.some(({ claimant, live }) => live && claimants.includes(claimant))
      ? 'claimed'
      : 'unclaimed'
  })
}

/** Looks up at most `INQUIRY_KEYS` blocks. A node that does not answer has no replicas. */
export async function lookUpReplicas(
  shell: ReplicaLookupDeps,
  keys: readonly BlockKey[],
  { replicas, claimants }: { replicas: number; claimants: readonly string[] }
): Promise<Map<BlockKey, Replicas>> {
  const states = await statesAtHolders(shell, keys, { replicas, claimants })
  const sleeping = await shell.sleepers.sleepingCopies(keys)
  const online = onlineNodes(shell).length
  const found = new Map<BlockKey, Replicas>()
  const elsewhere: BlockKey[] = []
  for (const [key, byNode] of states) {
    const awake = [...byNode].flatMap(([id, state]) => (state === 'absent' ? [] : [id]))
    const holders = [...new Set([...awake, ...(sleeping.get(key)?.asleep ?? [])])]
    found.set(key, { holders, isUnclaimed: awake.length > 0 && ![...byNode.values()].includes('claimed') })
    if (holders.length < replicas && byNode.size < online) elsewhere.push(key)
  }
  if (elsewhere.length === 0) return found
  for (const [key, others] of (await inquire(shell, elsewhere)).holders) {
    const { holders, isUnclaimed } = found.get(key) as Replicas
    found.set(key, { holders: [...new Set([...holders, ...others])], isUnclaimed })
  }
  return found
}

/** For each key, the answers of its holders. Nodes older than 0.5.0 give none. */
async function statesAtHolders(
  shell: ReplicaLookupDeps,
  keys: readonly BlockKey[],
  { replicas, claimants }: { replicas: number; claimants: readonly string[] }
): Promise<Map<BlockKey, Map<PeerId, ReplicaState>>> {
  const states = new Map(keys.map((key) => [key, new Map<PeerId, ReplicaState>()]))
  const keysAt = new Map<PeerId, BlockKey[]>()
  for (const key of states.keys()) {
    for (const id of actingHolders(shell.core.holders, slotOf(key), replicas)) {
      if (!keysAt.has(id)) keysAt.set(id, [])
      keysAt.get(id)?.push(key)
    }
  }
  const lastClaimants = claimants.slice(-CLAIMANTS_MAX)
  const peers = [...keysAt.keys()].filter((id) => id !== shell.id)
  const { answers } = await callNodes(shell, REPLICA_QUERY, peers, async (peer) => {
    const request = encode(REPLICA_QUERY.request, { keys: keysAt.get(peer) ?? [], claimants: lastClaimants })
    const answer = await shell.transport.ask(peer, REPLICA_QUERY.subject, request)
    return answer && decode(REPLICA_QUERY.response, answer).states
  })
  answers.set(shell.id, await localStates(shell, keysAt.get(shell.id) ?? [], claimants))
  for (const [id, answer] of answers)
    for (const [i, key] of (keysAt.get(id) ?? []).entries()) states.get(key)?.set(id, answer[i] ?? 'absent')
  return states
}
