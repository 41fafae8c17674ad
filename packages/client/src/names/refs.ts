/**
 * Client API for names: verified reads from any node, updates with a node's key or the application's own, and
 * resolution of `name/path`.
 */
import { CairnError, decodePin, hasOneOwner, isLikePeerId, type PeerId, toRefName } from '@cairn/core'
import { CID } from 'multiformats/cid'
import { listOfAll } from '../nodes/list.ts'
import type { Nodes } from '../nodes/nodes.ts'
import { undefinedIfNotFound } from '../nodes/not-found.ts'
import { wait } from '../nodes/wait.ts'
import type { RefKey } from './keys.ts'
import { ownersByName, ownerToSet, readByName, readOf, trustedOwners } from './owners.ts'
import { firstId, list, networkInfo, type RefContext, read } from './ref-read.ts'
import { setByNetwork, setByNode } from './ref-set.ts'
import type { Ref, RefListOptions, RefSetOptions, RefState, Refs, Resolved, UploadRefs } from './ref-types.ts'

export type * from './ref-types.ts'

/** Polling interval of `watch`, ms. */
const WATCH_MS = 500
/** Maximum slash-separated segments in a name. */
const NAME_SEGMENTS_MAX = 8
/** Matches text that looks like a CID, valid or not. */
const CID_LIKE = /^(b[a-z2-7]{30,}|Qm\w{30,}|z\w{40,}|f01[0-9a-f]{30,})$/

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
  const set = async (typed: string, root: CID | string | undefined, options: RefSetOptions = {}) => {
    const { hide: _, ...rest } = options
    const request = { name: toRefName(typed), root, options: rest }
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
    list: (options = {}) => listOfAll(() => listRefs(context, options)),
    ...readsFrom(get),
    owners: async (signal) => (key === undefined ? ownersByName(context, signal) : [key.id]),
    owner
  }
}

async function listRefs(context: RefContext, options: RefListOptions): Promise<Ref[]> {
  const { pins = false, name, metadataKey, signal } = options
  const filter = { metadataKey, ...(name === undefined ? {} : { name: toRefName(name) }) }
  const owners = await ownersToList(context, options)
  // Strangers may have any number of names, so those are not even fetched.
  const isNamed = (options.owner ?? context.key) !== undefined
  const isByOwner = owners !== undefined && (isNamed || !hasOneOwner(await networkInfo(context, signal)))
  const lists = (isByOwner ? owners : [undefined]).map((owner) => list(context, { ...filter, owner }, signal))
  return (await Promise.all(lists))
    .flat()
    .filter((ref) => (pins || !decodePin(ref)?.isWellFormed) && owners?.includes(ref.owner) !== false)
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
export function readsFrom(get: Refs['get']): Pick<Refs, 'watch' | 'resolve'> {
  return {
    async *watch(name, options = {}) {
      for (let last: string | undefined; ;) {
        options.signal?.throwIfAborted()
        const current = await undefinedIfNotFound(get(name, options))
        if (current !== undefined && current.hash !== last) yield current
        last = current?.hash ?? last
        await wait(WATCH_MS, options.signal)
      }
    },
    resolve: (target, signal) => resolveTarget(target, signal, get)
  }
}

/**
 * Whether the text may begin with a name. Text that is neither a name nor a CID is reported as an invalid
 * CID.
 */
export function mayStartWithName(target: string): boolean {
  const [first = ''] = segmentsOf(target)
  if (CID_LIKE.test(first) || isCid(first) || /^(ipfs:|\/ipfs\/)/.test(target)) return false
  return canBeName(first.replace(/@\d+$/, '')) || canBeName(target)
}

/** Splits a path into segments. `./photos/`, as a shell completes it, gives `photos`. */
const segmentsOf = (target: string): string[] =>
  target.split('/').filter((segment) => segment !== '' && segment !== '.')

/** Whether the text parses as a CID, even with an unsupported hash. */
function isCid(text: string): boolean {
  try {
    CID.parse(text)
    return true
  } catch {
    return false // then it may be a name
  }
}

function canBeName(text: string): boolean {
  try {
    toRefName(text)
    return true
  } catch {
    return false // the caller reports the error
  }
}

/**
 * Resolves `name/path`. Names may contain slashes, so the shortest existing prefix wins. Text with empty or
 * `.` segments is first tried literally as a name.
 */
async function resolveTarget(
  target: string,
  signal: AbortSignal | undefined,
  get: Refs['get']
): Promise<Resolved> {
  const [first = '', ...rest] = segmentsOf(target)
  const isOwner = isLikePeerId(first) && rest.length > 0
  const segments = isOwner ? rest : [first, ...rest]
  const options = { ...(isOwner ? { owner: first } : {}), signal }
  const getOne = (name: string): Promise<RefState> => get(name, options)
  const literal = isOwner ? target.slice(target.indexOf('/') + 1) : target
  let missing: unknown
  if (literal !== segments.join('/') || segments[0] === '..') {
    try {
      return await resolveName(literal, [], getOne)
    } catch (error) {
      if (!CairnError.is(error, 'NOT_FOUND') || segments[0] === '..') throw error
      missing = error
    }
  }
  for (let length = 1; length <= Math.min(segments.length, NAME_SEGMENTS_MAX); length++) {
    try {
      return await resolveName(segments.slice(0, length).join('/'), segments.slice(length), getOne)
    } catch (error) {
      // A token for the name `a/b` may not look up `a`.
      if (!CairnError.is(error, 'NOT_FOUND') && !CairnError.is(error, 'FORBIDDEN')) throw error
      missing ??= error
    }
  }
  throw missing
}

async function resolveName(
  segment: string,
  path: string[],
  get: (name: string) => Promise<RefState>
): Promise<Resolved> {
  const [, name = '', version] = /^(.*?)(?:@(\d+))?$/s.exec(segment) ?? []
  if (!canBeName(name)) throw new CairnError('BAD_CID', `neither a CID nor a name: ${segment}`)
  try {
    return await resolveState({ name, version }, path, get)
  } catch (error) {
    if (version === undefined || !CairnError.is(error, 'NOT_FOUND')) throw error
    // No such version: `dump@2024` may be the whole name.
    return await resolveState({ name: segment, version: undefined }, path, get).catch(() => {
      throw error
    })
  }
}

async function resolveState(
  { name, version }: { name: string; version: string | undefined },
  path: string[],
  get: (name: string) => Promise<RefState>
): Promise<Resolved> {
  const ref = await get(name)
  if (ref.expired) {
    throw new CairnError('NOT_FOUND', `${name} has expired: its lifetime is over`, {
      hint: `until its blocks are collected, it can be read as ${ref.root}`
    })
  }
  const sequence = version === undefined ? ref.sequence : Number(version)
  const at = sequence === ref.sequence ? ref : ref.history.find((past) => past.sequence === sequence)
  const { owner, hiddenAs } = ref
  const named = { owner, name, ...(hiddenAs === undefined ? {} : { hiddenAs }) }
  if (at?.root !== undefined) return { root: at.root, path, ref: named }
  if (at !== undefined) {
    throw new CairnError('NOT_FOUND', `${name} was removed, at sequence ${sequence}`, {
      hint: 'cairn ref ls lists all names'
    })
  }
  const known = [ref, ...ref.history].map((past) => past.sequence).join(', ')
  throw new CairnError('NOT_FOUND', `${name} has no root at ${sequence}`, {
    hint: `its history has ${known}`
  })
}
