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
import { type ClaimedCopiesDeps, claimedCopies } from './claimed-copies.ts'

export type ReplicaLookupDeps = QueryDeps & ClaimedCopiesDeps

/** A pin has the most, with seven uploads. Its pool and its own claimant, which come first, are left out. */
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
  /** The online and sleeping nodes whose copies count for this node's user (`claimed-copies.ts`). */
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
  const stored = new Map<BlockKey, readonly PeerId[]>()
  for (const [key, byNode] of states)
    stored.set(
      key,
      [...byNode].flatMap(([id, state]) => (state === 'absent' ? [] : [id]))
    )
  const copies = await claimedCopies(shell, stored)
  const holdersOf = (key: BlockKey) => [
    ...(copies.get(key)?.online ?? []),
    ...(copies.get(key)?.asleep ?? [])
  ]
  const online = onlineNodes(shell).length
  const elsewhere = [...states].flatMap(([key, byNode]) =>
    holdersOf(key).length < replicas && byNode.size < online ? key : []
  )
  if (elsewhere.length > 0) {
    const { holders } = await inquire(shell, elsewhere)
    const all = new Map<BlockKey, PeerId[]>()
    for (const [key, others] of holders) all.set(key, [...new Set([...(stored.get(key) ?? []), ...others])])
    for (const [key, more] of await claimedCopies(shell, all)) copies.set(key, more)
  }
  const found = new Map<BlockKey, Replicas>()
  for (const [key, byNode] of states) {
    const answers = [...byNode.values()]
    const isUnclaimed = answers.includes('unclaimed') && !answers.includes('claimed')
    found.set(key, { holders: holdersOf(key), isUnclaimed })
  }
  return found
}

/** For each key, the answers of its holders. */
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
