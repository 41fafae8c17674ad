/**
 * The copies that count for this node's user: those that a claim of that user protects. A copy that only
 * another person claims goes when that person removes it. Every count of a tree's copies comes from here.
 */
import { type BlockKey, CairnError, type HeldClaim, type PeerId, sharedClaims } from '@cairn/core'
import { isAmongFriends } from '../home/network.ts'
import { type OwnKeysDeps, ownKeyIds } from '../shell/own-keys.ts'
import type { Shell } from '../shell/shell.ts'
import { changeOf } from './claim-versions.ts'
import { checkedClaims, type KnownClaimsDeps, knownClaims } from './known-claims.ts'

export type ClaimedCopiesDeps = KnownClaimsDeps & OwnKeysDeps & Pick<Shell, 'sleepers'>

export interface ClaimedCopies {
  readonly online: readonly PeerId[]
  readonly asleep: readonly PeerId[]
  /** The other sleepers that have the block. */
  readonly unclaimedAsleep: readonly PeerId[]
}

/**
 * Online holders exchange their claims within seconds, so an online node is asked for them only if its
 * inventory lacks the user's, or if friends keep no inventories. A block without a claimed copy counts with
 * one online copy, if it has any, because that can be claimed at once.
 * @param stored for each block, the online nodes that have it
 * @param isOwn false for another person's blocks, whose copies all count
 */
export async function claimedCopies(
  shell: ClaimedCopiesDeps,
  stored: ReadonlyMap<BlockKey, readonly PeerId[]>,
  { isOwn = true } = {}
): Promise<Map<BlockKey, ClaimedCopies>> {
  const listed = await shell.sleepers.listedCopies([...stored.keys()])
  const mayLackClaim = (key: BlockKey, node: PeerId): boolean =>
    listed.get(key)?.unclaimedOnline.includes(node) ?? isAmongFriends(shell.network)
  const doubtful = [...(isOwn ? stored : [])].flatMap(([key, nodes]) =>
    nodes.filter((node) => mayLackClaim(key, node)).map((node) => ({ key, node }))
  )
  const unclaimedOn = new Map<PeerId, Set<BlockKey>>()
  const ask = async ([node, blocks]: [PeerId, { key: BlockKey }[]]) => {
    const keys = blocks.map(({ key }) => key)
    unclaimedOn.set(node, await withoutOwnClaim(shell, node, keys))
  }
  await Promise.all([...Map.groupBy(doubtful, ({ node }) => node)].map(ask))

  const copies = new Map<BlockKey, ClaimedCopies>()
  for (const [key, nodes] of stored) {
    const { asleep: all = [], claimedAsleep = [] } = listed.get(key) ?? {}
    const asleep = (isOwn ? claimedAsleep : all).filter((node) => !nodes.includes(node))
    const claimed = nodes.filter((node) => !unclaimedOn.get(node)?.has(key))
    const online = claimed.length + asleep.length === 0 ? nodes.slice(0, 1) : claimed
    copies.set(key, { online, asleep, unclaimedAsleep: all.filter((node) => !asleep.includes(node)) })
  }
  return copies
}

/** Whether the user claims a block. Always false where it changes no count. */
export async function isOwnBlock(shell: ClaimedCopiesDeps, key: BlockKey, replicas: number) {
  const listed = (await shell.sleepers.listedCopies([key])).get(key)
  if (listed === undefined && !isAmongFriends(shell.network)) return false
  const { claimedAsleep = [], online = [], unclaimedOnline = [] } = listed ?? {}
  if (claimedAsleep.length > 0 || online.some((node) => !unclaimedOnline.includes(node))) return true
  for await (const claims of knownClaims(shell, key, replicas)) if (hasOwnClaim(shell, claims)) return true
  return false
}

function hasOwnClaim(shell: ClaimedCopiesDeps, claims: readonly HeldClaim[]): boolean {
  const own = ownKeyIds(shell)
  return sharedClaims(claims).some(
    ({ live, proof }) => live && (shell.claimer.shared || own.includes(changeOf(shell, proof).owner))
  )
}

/** A node that does not answer has no claims. */
async function withoutOwnClaim(
  shell: ClaimedCopiesDeps,
  node: PeerId,
  keys: readonly BlockKey[]
): Promise<Set<BlockKey>> {
  const unclaimed = new Set(keys)
  const take = (key: BlockKey, claims: readonly HeldClaim[]): void => {
    if (hasOwnClaim(shell, claims)) unclaimed.delete(key)
  }
  if (node === shell.id) {
    for (const key of keys) take(key, (await shell.store.known(key))?.claims ?? [])
    return unclaimed
  }
  try {
    await shell.transport.fetchBlocks(node, keys, {
      claimsOnly: true,
      onBlock: (fetched) => take(fetched.key, checkedClaims(shell, fetched, node))
    })
  } catch (error) {
    if (!CairnError.is(error)) throw error
  }
  return unclaimed
}
