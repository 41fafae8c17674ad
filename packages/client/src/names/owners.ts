/**
 * Resolution of a name's owner when none is given. In a private network new names belong to the shared key,
 * so any node reads and updates them. Older names of a single node still work: the first node's own takes
 * precedence, and one that only another node has is found too. In any other network a bare name is
 * the first node's or one of its siblings', and never a stranger's.
 */
import { CairnError, facetsOf, fromRefName, hasOneOwner, isLikePeerId, type PeerId } from '@cairn/core'
import { undefinedIfNotFound } from '../nodes/not-found.ts'
import { firstId, list, networkInfo, type RefContext, read } from './ref-read.ts'
import type { RefState } from './ref-types.ts'

interface ReadOptions {
  latest?: boolean
  signal?: AbortSignal | undefined
}

/** Splits `OWNER/NAME`. The owner of a bare name is absent. */
export function splitOwner(typed: string): { owner?: PeerId; name: string } {
  const [owner = ''] = typed.split('/', 1)
  const name = typed.slice(owner.length + 1)
  return name !== '' && isLikePeerId(owner) ? { owner, name } : { name: typed }
}

/** The owners that are not strangers. Undefined in a private network, where nobody is one. */
export async function trustedOwners(
  context: RefContext,
  signal: AbortSignal | undefined
): Promise<PeerId[] | undefined> {
  if (hasOneOwner(await networkInfo(context, signal))) return undefined
  return [...(context.key === undefined ? [] : [context.key.id]), ...(await ownersByName(context, signal))]
}

/** The candidate owners in order of precedence: the first node's key, then the network's or its siblings'. */
export async function ownersByName(context: RefContext, signal: AbortSignal | undefined): Promise<PeerId[]> {
  const { owner } = await networkInfo(context, signal)
  try {
    const own = await firstId(context, signal)
    return owner === undefined ? [own, ...(context.siblings ?? [])] : [own, owner]
  } catch (error) {
    // An offline node's own names are skipped; any other node serves those of the network.
    if (owner === undefined || !CairnError.is(error, 'UNREACHABLE')) throw error
    return [owner]
  }
}

/** @throws CairnError NOT_FOUND */
export async function readByName(context: RefContext, name: string, options: ReadOptions): Promise<RefState> {
  let missing: unknown
  let removed: RefState | undefined
  for (const owner of await ownersByName(context, options.signal)) {
    const found = await read(context, { owner, name }, options).catch((error: unknown) => {
      if (!CairnError.is(error, 'NOT_FOUND')) throw error
      missing = error
    })
    if (found?.root !== undefined) return found
    removed ??= found ?? undefined
  }
  const others = await othersOf(context, name, options.signal)
  const [only, ...more] = others
  if (only !== undefined && more.length === 0) return read(context, { owner: only, name }, options)
  if (only !== undefined) throw ambiguousName(name, others)
  if (removed === undefined) throw missing
  return removed // the record shows the removal
}

/** Reads a name of a given owner, and falls back to the network's name or to a sibling's. */
export async function readOf(
  context: RefContext,
  { owner, name }: { owner: PeerId; name: string },
  options: ReadOptions
): Promise<RefState> {
  const { owner: shared } = await networkInfo(context, options.signal)
  const found = shared === undefined ? await readAmongSiblings(context, { owner, name }, options) : undefined
  if (found !== undefined) return found
  // The names of the caller's own key are separate, and must not depend on the network's quorum.
  if (shared === undefined || shared === owner || owner === context.key?.id)
    return await read(context, { owner, name }, options)
  const readShared = () => undefinedIfNotFound(read(context, { owner: shared, name }, options))
  try {
    const own = await read(context, { owner, name }, options)
    const isHandedOver = own.root === undefined && facetsOf(own.metadata).isHandedOver === true
    return isHandedOver ? ((await readShared()) ?? own) : own
  } catch (error) {
    const ofNetwork = CairnError.is(error, 'NOT_FOUND') ? await readShared() : undefined
    if (ofNetwork === undefined) throw error
    return ofNetwork
  }
}

/** The name that the first node would update, if `owner` is that node and it has siblings. */
async function readAmongSiblings(
  context: RefContext,
  { owner, name }: { owner: PeerId; name: string },
  options: ReadOptions
): Promise<RefState | undefined> {
  // Whoever passes the first node's id has asked for it, and reads of other owners must not need that node.
  if (!context.siblings?.length || owner !== (await firstId(context, options.signal))) return undefined
  for (const one of [owner, ...context.siblings]) {
    const found = await undefinedIfNotFound(read(context, { owner: one, name }, options))
    if (found?.root !== undefined) return found
  }
  return undefined
}

/** The signer of an update. `self` is the first node. */
export async function ownerToSet(
  context: RefContext,
  name: string,
  signal: AbortSignal | undefined
): Promise<PeerId | 'self'> {
  const { owner } = await networkInfo(context, signal)
  if (owner === undefined) return 'self'
  const [own] = await ownersByName(context, signal)
  if (own === undefined || own === owner) return owner
  const found = await undefinedIfNotFound(read(context, { owner: own, name }, { signal }))
  return found?.root === undefined ? owner : 'self'
}

/** The other keys of a private network that have this name. */
async function othersOf(
  context: RefContext,
  name: string,
  signal: AbortSignal | undefined
): Promise<PeerId[]> {
  if (!hasOneOwner(await networkInfo(context, signal))) return []
  const owners = await ownersByName(context, signal)
  const refs = await list(context, { name, pins: false }, signal)
  return refs.filter(({ owner }) => !owners.includes(owner)).map(({ owner }) => owner)
}

function ambiguousName(name: string, owners: readonly PeerId[]): CairnError {
  const typed = fromRefName(name)
  return new CairnError(
    'NOT_FOUND',
    `${owners.length} nodes have a ${typed} of their own, and this one has none`,
    {
      hint: `say whose: ${owners.map((owner) => `${owner}/${typed}`).join(', ')}`
    }
  )
}
