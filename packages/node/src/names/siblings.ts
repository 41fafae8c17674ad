/**
 * The names of siblings (`sibling-search.ts`), which this node treats as its own. Its own name takes
 * precedence over a sibling's, and siblings rank by id.
 */
import { CairnError, fromRefName, hasMajorities, KEYS_BUCKET, type PeerId, refId } from '@cairn/core'
import type { RefView } from '../api/refs.ts'
import { isAmongFriends } from '../home/network.ts'
import type { NodeRefs } from '../shell/names.ts'
import { offlineNodes } from '../shell/node-list.ts'
import type { Siblings } from '../shell/people.ts'
import { onlineNodes } from '../shell/queries.ts'
import type { RefName } from '../shell/reads.ts'
import type { Shell } from '../shell/shell.ts'

export type SiblingNamesDeps = Pick<
  Shell,
  'id' | 'refs' | 'claims' | 'core' | 'crypto' | 'home' | 'network' | 'siblingSearch'
>

/**
 * The refs as buckets and callers use them: a name that this node lacks and a sibling has is the sibling's.
 */
export function withSiblingNames(shell: SiblingNamesDeps, siblings: Siblings): NodeRefs {
  const { id, refs } = shell
  // S3 keys are encrypted with the key of their node, and serve only that node.
  const isShared = (owner: PeerId | undefined, name = ''): boolean =>
    owner === id && name !== KEYS_BUCKET && siblings.signers().length > 0
  const find = async (name: string, options?: { latest?: boolean }): Promise<RefView | undefined> => {
    const own = await refs.get({ owner: id, name }, options)
    if (own?.root !== undefined) return own
    for (const { id: owner } of siblings.signers()) {
      const found = await refs.get({ owner, name }, options)
      if (found?.root !== undefined) return found
      if (found === undefined) await checkInReach(shell, siblings, { owner, name })
    }
    return own
  }
  const removedBySibling = (name: string): PeerId | undefined =>
    siblings.signers().find((one) => refs.local({ owner: one.id, name }) !== undefined)?.id
  /** A search asks every node, which a public network cannot afford for each new name. */
  const searchBeforeCreating = async (name: string): Promise<void> => {
    if (!isAmongFriends(shell.network) || name === KEYS_BUCKET) return
    const owners = [shell, ...siblings.signers()]
    if (owners.every((one) => refs.local({ owner: one.id, name })?.root === undefined))
      await shell.siblingSearch.searchUnlessRecent()
  }
  return {
    ...refs,
    get: (ref, options) => (isShared(ref.owner, ref.name) ? find(ref.name, options) : refs.get(ref, options)),
    async set(name, request, by, updateOptions) {
      if ((by?.id ?? id) === id) await searchBeforeCreating(name)
      if (!isShared(by?.id ?? id, name)) return await refs.set(name, request, by, updateOptions)
      const isRecovery = request.recover === true && request.root === 'same'
      const blocked = isRecovery ? await ownerWithoutQuorum(shell, siblings, name) : undefined
      const found = blocked === undefined ? await find(name) : undefined
      // A caller that has read the removal of a sibling's name continues that name.
      const continued = found === undefined && request.ifSequence ? removedBySibling(name) : undefined
      const owner = blocked ?? found?.owner ?? continued
      return await refs.set(
        name,
        request,
        siblings.signers().find((one) => one.id === owner) ?? by,
        updateOptions
      )
    },
    async list(owner, options) {
      if (!isShared(owner)) return await refs.list(owner, options)
      const ofSiblings = await Promise.all(siblings.signers().map((one) => refs.list(one.id, options)))
      const all = [
        ...(await refs.list(id, options)),
        ...ofSiblings.flat().filter(({ name }) => name !== KEYS_BUCKET)
      ]
      const byName = new Map(all.toReversed().map((ref) => [ref.name, ref]))
      return [...byName.values()].sort((a, b) => (a.name < b.name ? -1 : 1))
    }
  }
}

/** Several machines may have a name, such as the claim group of a backup. Each is recovered in its turn. */
async function ownerWithoutQuorum(
  shell: SiblingNamesDeps,
  siblings: Siblings,
  name: string
): Promise<PeerId | undefined> {
  const online = onlineNodes(shell)
  for (const owner of [shell.id, ...siblings.signers().map(({ id }) => id)]) {
    const found = await shell.refs.get({ owner, name })
    if (found?.root === undefined) continue
    const voters = found.electorate.map(({ peer }) => peer)
    if (!hasMajorities([voters], (peer) => online.includes(peer))) return owner
  }
  return undefined
}

/**
 * Checks a name that was not found. A sibling's name is probably on the offline nodes if this node has
 * claimed its blocks, and reaches no majority. It must not count as absent: a new name would hide it.
 * A stored claim does not imply that this node has the record.
 * @throws CairnError TOO_FEW_REPLICAS
 */
export async function checkInReach(shell: SiblingNamesDeps, siblings: Siblings, ref: RefName): Promise<void> {
  if (!isSibling(siblings, ref.owner)) return
  const missed = offlineNodes(shell).filter((peer) => !isSibling(siblings, peer))
  if (onlineNodes(shell).length > missed.length) return
  if ((await shell.claims.claimedNames()).includes(refId(ref, shell.crypto.sha256)))
    throw outOfReach(ref.name)
}

export function isSibling(siblings: Siblings, peer: PeerId): boolean {
  return siblings.signers().some(({ id }) => id === peer)
}

function outOfReach(name: string): CairnError {
  const cause = 'another of your machines has created it, and no online node has its record'
  return new CairnError('TOO_FEW_REPLICAS', `no quorum for ${fromRefName(name)}: ${cause}`, {
    hint: 'retry when more nodes are online; for each that is lost for good: cairn forget NODE'
  })
}
