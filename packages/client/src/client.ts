/**
 * Client construction: implements `Client` over the HTTP API of one or more nodes, verifying every block
 * locally. Also runs in browsers; Node-only code is behind conditional imports such as `#post`.
 */
import { carOf, describeRoot, folderOf, parseCid, parseDigest, readDirectory } from '@cairn/blocks'
import { CairnError, isPersonal, toRefName } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { post, trustingFetch } from '#post'
import { createAdmin } from './admin.ts'
import type { Admin, Client, ClientOptions, Content } from './api.ts'
import type { PinSelection, Records } from './download/digest-lookup.ts'
import { createFetchBlock, type FetchBlock } from './download/fetch-blocks.ts'
import { getFile, locate, READ_AHEAD_BLOCKS, streamOf, treeFrom, walkFrom } from './download/get.ts'
import { storedSpelling } from './download/unicode-paths.ts'
import { createDecryptingReader, isEncryptedRoot, isStored } from './encryption/decrypting-reader.ts'
import type { Encryption } from './encryption/encryption.ts'
import { bucketsWithBlocks } from './lazy-blocks.ts'
import { lazyBlocksByUrl } from './lazy-by-url.ts'
import { lazyHistory } from './lazy-history.ts'
import { lazyMirrors } from './lazy-mirrors.ts'
import { inPlainText } from './lazy-plain-status.ts'
import { lazyTrash } from './lazy-trash.ts'
import { nameDecryptor, withHiddenNames } from './names/encrypted-names.ts'
import { type RefKey, verifies } from './names/keys.ts'
import { splitOwner } from './names/owners.ts'
import { createPins, type PinAt } from './names/pins.ts'
import { currentRef } from './names/read-before-update.ts'
import { createRefs } from './names/refs.ts'
import { replacedCounts, retainingRefs } from './names/replaced-versions.ts'
import { keyAsTyped, type Meant, resolveArgument, titledPin } from './names/resolve.ts'
import { mayStartWithName } from './names/target.ts'
import { createInvite } from './nodes/admission.ts'
import { toDagStatus, toNodeInfo, toNodeStatus, toPeers } from './nodes/json.ts'
import { listOf, listOfAll } from './nodes/list.ts'
import { createNodes, type Fetch, type Nodes, type Post } from './nodes/nodes.ts'
import { receiveBuffers } from './nodes/receive-buffers.ts'
import type { DagStatus, NodeStatus, Signalled } from './nodes/types.ts'
import { wait } from './nodes/wait.ts'
import { checkClientOptions, withCheckedOptions } from './options.ts'
import { type PutDependencies, putCar, putFile, putTree, secretForPut } from './upload/importer.ts'
import { expandNaming } from './upload/naming.ts'
import { asPut } from './upload/put.ts'

/** Polling interval of `waitFor`, ms. */
const POLL_MS = 500

/**
 * Creates a client for the HTTP API of one or more nodes. Sends no request until the first call.
 * @throws TypeError, CairnError BAD_CONFIG for an invalid node URL
 */
export function createClient(options: ClientOptions): Client {
  checkClientOptions(options)
  const { url, urls = [], token, stallMs } = options
  const listed = [...(url === undefined ? [] : [url]), ...urls].map((at) => ({
    token,
    ...(typeof at === 'string' ? { url: at } : at)
  }))
  const trusted = [options.trust ?? []].flat().map(String) // JavaScript callers may pass a Buffer
  const trusting = trusted.length > 0 ? trustingFetch?.(trusted) : undefined
  // wrapped, because a browser's fetch needs its window as `this`
  const fetch: Fetch = options.fetch ?? trusting ?? ((input, init) => globalThis.fetch(input, init))
  const ownPost = options.fetch === undefined ? postInto(options.sharedMemory === true) : undefined
  const { files, secrets = [], encrypt } = options
  const isGatewayOnly = listed.length === 0 && files !== undefined
  const known = isGatewayOnly ? [{ url: files, token: undefined }] : listed
  // `urls` means exactly those nodes.
  const verify = options.urls === undefined ? verifies : undefined
  const nodes = createNodes(known, fetch, { post: ownPost, onProgress: options.onProgress, verify })
  const fetchAny = createFetchBlock(nodes, { stallMs, direct: options.direct ?? ownPost !== undefined })
  const byUrl =
    files === undefined ? undefined : lazyBlocksByUrl(files, fetch, isGatewayOnly ? undefined : fetchAny)
  const fetchBlock = byUrl ?? fetchAny
  const encryption = { secrets, byDefault: encrypt }
  return clientOver({ nodes, fetchBlock, key: options.key, holdOutMs: options.holdOutMs, encryption })
}

function postInto(sharedMemory: boolean): Post | undefined {
  return post && ((url, request) => post(url, { ...request, sharedMemory }))
}

export interface ClientParts {
  nodes: Nodes
  fetchBlock: FetchBlock
  key?: RefKey | undefined
  holdOutMs?: number | undefined
  encryption?: Pick<Encryption, 'secrets' | 'byDefault'>
}

const NO_ENCRYPTION = { secrets: [], byDefault: undefined }

async function isPersonalNetwork(nodes: Nodes): Promise<boolean> {
  return isPersonal(toNodeInfo(await nodes.anyJson({ path: '/v1/node' })).network)
}

/** Memoizes a successful result. */
function memoizeSuccess<T>(ask: () => Promise<T>): () => Promise<T> {
  let known: Promise<T> | undefined
  return () => {
    known ??= ask().catch((error) => {
      known = undefined
      throw error
    })
    return known
  }
}

/** Builds a client over any transport. @param own calls that the transport implements itself */
export function clientOver(
  { nodes, fetchBlock: fetchAny, key, holdOutMs, encryption: encryptionOptions = NO_ENCRYPTION }: ClientParts,
  own: Partial<Omit<Client, 'admin'>> & { admin?: Partial<Admin> } = {}
): Client {
  /** The name of the last read. The next read is probably part of it, so its mirrors are tried too. */
  let lastRefName: string | undefined
  const fetchBlock: FetchBlock = (cid, request) => fetchAny(cid, { ref: lastRefName, ...request })
  const encryption: Encryption = {
    ...encryptionOptions,
    isPersonalNetwork: memoizeSuccess(() => isPersonalNetwork(nodes))
  }
  const reader = createDecryptingReader(fetchBlock, encryption.secrets)

  const readable = createRefs(nodes, key)
  const refs = withHiddenNames(readable, encryption.secrets, (root, signal) =>
    isEncryptedRoot(reader, root, signal)
  )
  const decryptName = nameDecryptor(encryption.secrets)
  /** Resolves a text that may start with a name to a CID or `CID/path`. */
  const locateWithPin = async (target: CID | string, signal?: AbortSignal) => {
    if (typeof target !== 'string' || isCidPath(target)) {
      lastRefName = undefined
      const stored = await storedPath(rootOf(target), pathOf(target), signal)
      return { where: stored === undefined ? target : [rootOf(target), ...stored].join('/') }
    }
    const resolved = await resolve(target, signal)
    const { root, path, key, ref } = resolved
    lastRefName = ref && `${ref.owner}/${ref.hiddenAs ?? toRefName(ref.name)}`
    return { where: [root, ...(key === undefined ? path : [key])].join('/'), titled: titledPin(resolved) }
  }
  const locate = async (target: CID | string, signal?: AbortSignal): Promise<CID | string> =>
    (await locateWithPin(target, signal)).where
  const storedPath = (root: CID, path: readonly string[], signal: AbortSignal | undefined) =>
    storedSpelling(root, path, (cid) => reader.fetchBlock(cid, { signal }))
  const resolve = async (target: string, signal: AbortSignal | undefined): Promise<Meant> => {
    const found = isCidPath(target)
      ? { root: rootOf(target), path: pathOf(target) }
      : await resolveArgument({ refs, pins }, target, signal)
    const path = (await storedPath(found.root, found.path, signal)) ?? found.path
    const key = keyAsTyped(target, path)
    return { ...found, path, ...(key === undefined ? {} : { key }) }
  }
  const cidAt = async (target: CID | string, signal?: AbortSignal) =>
    reader.stored(await locate(target, signal), signal)

  const pinAt: PinAt = async (target, signal) => {
    const { where, titled } = await locateWithPin(target, signal)
    return { root: await reader.stored(where, signal), titled }
  }

  const pins = createPins(nodes, pinAt, encryption.secrets, reader)
  const retainedVersions = replacedCounts(pins.list)
  const deps: PutDependencies = {
    nodes,
    fetchBlock,
    refs,
    pins,
    retainedVersions,
    holdOutMs,
    encryption,
    reader
  }

  async function* retainedFor(target: CID | string | undefined, options: Signalled & PinSelection) {
    const { owner } = splitOwner(`${target ?? ''}`)
    const { retainedRoots } = await import('./lazy-calls.ts')
    yield* retainedRoots({ pins, refs }, options)
    if (owner !== undefined) yield* retainedRoots({ pins, refs }, { ...options, owner })
  }
  const recordsOf = (signal: AbortSignal | undefined, root?: CID, target?: CID | string): Records => ({
    reader,
    signal,
    peers: async () => toPeers(await nodes.anyJson({ path: '/v1/peers', signal })),
    pins: (selection) => reader.records(() => retainedFor(target, { ...selection, signal }), root, { signal })
  })

  const contents: Contents = { nodes, fetchBlock: reader.fetchBlock, locate, recordsOf }
  const userRefs = retainingRefs({ ...deps, refs })
  const trash = lazyTrash({ ...deps, refs: readable, keyId: key?.id })

  function status(): Promise<NodeStatus>
  function status(cid: CID | string, options?: Signalled): Promise<DagStatus>
  async function status(cid?: CID | string, { signal }: Signalled = {}): Promise<NodeStatus | DagStatus> {
    if (cid === undefined)
      return await inPlainText(toNodeStatus(await nodes.anyJson({ path: '/v1/status' })), decryptName)
    return await statusAt(nodes, await cidAt(cid, signal), signal)
  }
  return withCheckedOptions({
    put: (source, options = {}) => asPut(({ own }) => putFile(deps, own(source), expandNaming(options))),
    putDir: (entries, options = {}) =>
      asPut(({ ownEntries }) => putTree(deps, ownEntries(entries), expandNaming(options))),
    getBlock: async (cid, { signal, decrypt } = {}) =>
      (decrypt === true ? reader.fetchBlock : fetchBlock)(parseCid(cid), { signal }),
    has: async (cid, options) => isWhollyStored(await status(parseCid(cid), options)),
    status,
    async waitFor(cid, { replicas, signal }) {
      for (;;) {
        signal?.throwIfAborted()
        const current = await status(cid, { signal })
        if (hasCopies(current, replicas)) return current
        await wait(POLL_MS, signal)
      }
    },
    refs: { ...userRefs, ...lazyHistory({ refs: userRefs, pins, trash, fetchBlock, contents }) },
    bucket: bucketsWithBlocks({ ...deps, refs: readable }),
    trash,
    mirrors: lazyMirrors(nodes, refs, { key, secrets: encryption.secrets }),
    async kept(name, options = {}) {
      const { retainedContentOf } = await import('./lazy-calls.ts')
      const reading = { nodes, refs, fetchBlock }
      return await retainedContentOf(reading, name, { ...options, secrets: encryption.secrets })
    },
    pins,
    share: async (target, options = {}) =>
      (await import('./lazy-calls.ts')).share(deps, await locate(target, options.signal), options),
    car: {
      async export(cid, { signal } = {}) {
        const root = await cidAt(cid, signal)
        const { dagBlocks } = await import('./download/walks.ts')
        const blocks = dagBlocks(root, (cid) => fetchBlock(cid, { signal }), { readAhead: READ_AHEAD_BLOCKS })
        return streamOf(carOf([root], blocks))
      },
      import: (source, options = {}) => asPut(({ own }) => putCar(deps, own(source), expandNaming(options)))
    },
    async link(target, options = {}) {
      const located = await locate(target, options.signal)
      return await (await import('./lazy-calls.ts')).link(deps, { target, located }, options)
    },
    ...readCalls(contents),
    content: {
      locate: (target, { signal } = {}) => cidAt(target, signal),
      place: (target, { signal } = {}) => locate(target, signal),
      resolve: (target, { signal } = {}) => resolve(target, signal),
      async nameState(name, { signal } = {}) {
        const ref = await currentRef(refs, name, signal)
        if (ref?.root === undefined) return undefined
        return { ref, encrypted: await isEncryptedRoot(reader, ref.root, signal) }
      },
      isEncrypted: (root, { signal } = {}) => isEncryptedRoot(reader, parseCid(root), signal),
      async encrypts({ ref: name, encrypt, signal } = {}) {
        const secret = secretForPut(deps, encrypt, { signal, ...(name !== undefined && { ref: { name } }) })
        return (await secret()) !== undefined
      },
      ...treeCalls(contents),
      release: receiveBuffers.give
    },
    async node() {
      // A learned member is not the node that the caller means.
      const call = { path: '/v1/node' }
      return toNodeInfo(await (nodes.all.length === 1 ? nodes.json(nodes.first, call) : nodes.anyJson(call)))
    },
    peers: () => listOfAll(async () => toPeers(await nodes.anyJson({ path: '/v1/peers' }))),
    invite: (options) => createInvite(nodes, options),
    async *events(options = {}) {
      yield* (await import('./lazy-calls.ts')).eventsOf(nodes, options)
    },
    ...own,
    admin: { ...createAdmin({ nodes, refs, pins, secrets: encryption.secrets }), ...own.admin }
  })
}

/** The replication status of a CID. A bucket folder has no block, so its bucket is queried by key prefix. */
async function statusAt(nodes: Nodes, cid: CID, signal: AbortSignal | undefined): Promise<DagStatus> {
  const folder = folderOf(cid)
  const of = folder === undefined ? `${cid}` : `${folder.bucket}?prefix=${encodeURIComponent(folder.prefix)}`
  return toDagStatus(await nodes.anyJson({ path: `/v1/status/${of}`, signal }))
}

/** Dependencies of the calls that read content, with decryption where needed. */
interface Contents {
  nodes: Nodes
  fetchBlock: FetchBlock
  locate(target: CID | string, signal?: AbortSignal): Promise<CID | string>
  recordsOf(signal: AbortSignal | undefined, root?: CID, target?: CID | string): Records
}

function readCalls({ nodes, fetchBlock, locate: resolveName, recordsOf }: Contents) {
  const blockOf = (signal?: AbortSignal) => (cid: CID) => fetchBlock(cid, { signal })
  return {
    get: async (cid, options) => getFile(fetchBlock, await resolveName(cid, options?.signal), options),
    walk: (cid, { signal } = {}) =>
      listOf(async function* () {
        yield* walkFrom(fetchBlock, await resolveName(cid, signal), signal)
      }),
    ls: (cid, { signal } = {}) =>
      listOf(async function* () {
        const at = await locate(fetchBlock, await resolveName(cid, signal), signal)
        yield* readDirectory(at, blockOf(signal))
      }),
    async stat(target, { signal } = {}) {
      const where = await resolveName(target, signal)
      const root = rootOf(where)
      const cid = await locate(fetchBlock, where, signal)
      const { type, size } = await describeRoot(cid, blockOf(signal))
      // The nodes do not know the CIDs inside an encrypted tree: its status is the whole tree's.
      const status = await statusAt(nodes, isStored(cid) ? cid : root, signal)
      const { digestsByCid } = await import('./lazy-calls.ts')
      const digests =
        type === 'file' ? await digestsByCid(recordsOf(signal, root, target), [cid], root) : undefined
      return { cid, type, size, digests: digests?.get(`${cid}`) ?? {}, status }
    }
  } satisfies Partial<Client>
}

function treeCalls({ fetchBlock, locate: resolveName, recordsOf }: Contents) {
  return {
    async *getTree(cid, options = {}) {
      yield* treeFrom(fetchBlock, await resolveName(cid, options.signal), options)
    },
    digests: (target, { signal } = {}) =>
      listOf(async function* () {
        const where = await resolveName(target, signal)
        const { withDigests } = await import('./lazy-calls.ts')
        const root = rootOf(where)
        yield* withDigests(recordsOf(signal, root, target), root, walkFrom(fetchBlock, where, signal))
      }),
    find: (digest, { signal } = {}) =>
      listOf(async function* () {
        const { findByDigest } = await import('./lazy-calls.ts')
        yield* findByDigest(recordsOf(signal), parseDigest(digest))
      })
  } satisfies Partial<Content>
}

function isCidPath(target: string): boolean {
  try {
    rootOf(target)
    return true
  } catch (error) {
    if (CairnError.is(error, 'BAD_CID') && mayStartWithName(target)) return false
    throw error
  }
}

const SCHEME = /^(ipfs:\/\/|\/ipfs\/)/

/** The CID before the path. */
function rootOf(target: CID | string): CID {
  return parseCid(typeof target === 'string' ? (target.replace(SCHEME, '').split('/')[0] ?? '') : target)
}

function pathOf(target: CID | string): string[] {
  const [, ...path] = `${target}`.replace(SCHEME, '').split('/')
  return path.filter((name) => name !== '')
}

function isWhollyStored({ root, verdict, reason, isPartial, isLossCertain }: DagStatus): boolean {
  if (isLossCertain) return false
  if (verdict !== 'lost' && !isPartial) return true
  throw new CairnError('UNREACHABLE', `cannot tell whether ${root} is stored: ${reason}`, {
    hint: 'retry when all nodes are online; remove one that is lost for good with cairn forget NODE'
  })
}

function hasCopies({ byCopies, blocks, wanted }: DagStatus, replicas: number): boolean {
  if (replicas > wanted) {
    throw new CairnError(
      'BAD_REQUEST',
      `cannot wait for ${replicas} copies: the replication factor is ${wanted}`,
      {
        hint: 'put it again with more replicas'
      }
    )
  }
  return blocks > 0 && byCopies.slice(0, replicas).every((count) => count === 0)
}
