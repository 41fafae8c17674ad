/**
 * Client API for names: verified reads from any node, updates with a node's key or the application's own, and
 * resolution of `name/path`.
 */
import { decodePin, hasOneOwner, type PeerId, toRefName } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { listOf } from '../nodes/list.ts'
import type { Nodes } from '../nodes/nodes.ts'
import { undefinedIfNotFound } from '../nodes/not-found.ts'
import { wait } from '../nodes/wait.ts'
import type { RefKey } from './keys.ts'
import { ownersByName, ownerToSet, readByName, readOf, trustedOwners } from './owners.ts'
import { firstId, list, networkInfo, type RefContext, read, stream } from './ref-read.ts'
import { setByNetwork, setByNode } from './ref-set.ts'
import type { Ref, RefListOptions, RefSetOptions, Refs, UploadRefs } from './ref-types.ts'
import { checkNewName, type NameLookups, nameFinder, resolveTarget } from './target.ts'

export type * from './ref-types.ts'

/** Polling interval of `watch`, ms. */
const WATCH_MS = 500

export function createRefs(nodes: Nodes, key: RefKey | undefined): UploadRefs {
  const context: RefContext = { nodes, key, seen: new Map(), firstId: undefined, network: undefined }
  const owner = async (signal?: AbortSignal): Promise<PeerId> => key?.id ?? firstId(context, signal)
  const sharedOwner = async (signal?: AbortSignal) =>
    key === undefined ? (await networkInfo(context, signal)).owner : undefined
  const get: Refs['get'] = async (typed, options = {}) => {
    const name = toRefName(typed)
    if (options.owner !== undefined) return readOf(context, { owner: options.owner as PeerId, name }, options)
    return key === undefined
      ? readByName(context, name, options)
      : read(context, { owner: key.id, name }, options)
  }
  const owners: Refs['owners'] = async (signal) =>
    key === undefined ? ownersByName(context, signal) : [key.id]
  const findName = nameFinder({ get, owners })
  const set = async (typed: string, root: CID | string | undefined, options: RefSetOptions = {}) => {
    const { hide: _, ...rest } = options
    const request = { name: toRefName(typed), root, options: rest }
    await checkNewName(findName, { name: typed, root }, options.signal)
    // Rarely used.
    if (key !== undefined) return (await import('./ref-write.ts')).setByKey(context, key, request)
    const signer = await ownerToSet(context, request.name, options.signal)
    return signer === 'self' ? setByNode(context, request) : setByNetwork(context, signer, request)
  }

  return {
    get,
    set,
    rm: (name, options) => set(name, undefined, options),
    async sharedName(typed, { signal }) {
      const name = toRefName(typed)
      const owner = key === undefined ? await ownerToSet(context, name, signal) : 'self'
      return owner === 'self' ? undefined : { owner, name }
    },
    sharedOwner,
    creator: async (signal) =>
      key?.id ?? (await networkInfo(context, signal)).owner ?? firstId(context, signal),
    list: (options = {}) => listOf(() => listRefs(context, options)),
    ...readsFrom({ get, findLonger: async () => findName }),
    owners,
    owner
  }
}

async function* listRefs(context: RefContext, options: RefListOptions): AsyncGenerator<Ref, void> {
  const { pins = false, name, metadataKey, signal } = options
  const filter = { metadataKey, pins, ...(name === undefined ? {} : { name: toRefName(name) }) }
  const owners = await ownersToList(context, options)
  // Strangers may have any number of names, so those are not even fetched.
  const isNamed = (options.owner ?? context.key) !== undefined
  const isByOwner = owners !== undefined && (isNamed || !hasOneOwner(await networkInfo(context, signal)))
  const filters = (isByOwner ? owners : [undefined]).map((owner) => ({ ...filter, owner }))
  const hasAllPins = pins === true && name === undefined && metadataKey === undefined
  const lists = hasAllPins
    ? filters.map((one) => stream(context, one, signal))
    : await Promise.all(filters.map((one) => list(context, one, signal)))
  for (const refs of lists)
    for await (const ref of refs)
      if ((pins || !decodePin(ref)?.isWellFormed) && owners?.includes(ref.owner) !== false) yield ref
}

/** Undefined for all owners. */
async function ownersToList(
  context: RefContext,
  { owner, all, trusted, signal }: RefListOptions
): Promise<PeerId[] | undefined> {
  if (owner !== undefined) return [owner as PeerId]
  if (all) return undefined
  if (trusted) return await trustedOwners(context, signal)
  return context.key === undefined ? await ownersByName(context, signal) : [context.key.id]
}

/** `watch` and `resolve`, built on `get`. */
export function readsFrom(lookups: NameLookups): Pick<Refs, 'watch' | 'resolve'> {
  return {
    async *watch(name, options = {}) {
      for (let last: string | undefined; ;) {
        options.signal?.throwIfAborted()
        const current = await undefinedIfNotFound(lookups.get(name, options))
        if (current !== undefined && current.hash !== last) yield current
        last = current?.hash ?? last
        await wait(WATCH_MS, options.signal)
      }
    },
    resolve: (target, signal) => resolveTarget(lookups, target, signal)
  }
}
