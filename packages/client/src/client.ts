/**
 * Client construction: implements `Client` over the HTTP API of one or more nodes, verifying every block
 * locally. Also runs in browsers; Node-only code is behind conditional imports such as `#post`.
 */
import {
  carOf,
  type Damage,
  folderOf,
  HIDDEN_PREFIX,
  parseCid,
  parseDigest,
  readDirectory,
  type Safety,
  stat as statOf
} from '@cairn/blocks'
import { CairnError, isPersonal, toRefName } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { post, trustingFetch } from '#post'
import type { Client, ClientOptions } from './api.ts'
import type { Records } from './download/digest-lookup.ts'
import { createFetchBlock, type FetchBlock } from './download/fetch-blocks.ts'
import { getFile, locate, READ_AHEAD_BLOCKS, streamOf, treeFrom, walkFrom } from './download/get.ts'
import { storedSpelling } from './download/unicode-paths.ts'
import { createDecryptingReader, isEncryptedRoot, isStored } from './encryption/decrypting-reader.ts'
import type { Encryption } from './encryption/encryption.ts'
import { lazyBlocksByUrl } from './lazy-by-url.ts'
import { lazyMirrors } from './lazy-mirrors.ts'
import { lazyTrash } from './lazy-trash.ts'
import { type DecryptName, nameDecryptor, withHiddenNames } from './names/encrypted-names.ts'
import type { RefKey } from './names/keys.ts'
import { splitOwner } from './names/owners.ts'
import { createPins } from './names/pins.ts'
import { currentRef } from './names/read-before-update.ts'
import { createRefs, mayStartWithName } from './names/refs.ts'
import { replacedCounts, retainCurrent, retainingRefs } from './names/replaced-versions.ts'
import { keyAsTyped, type Meant, resolveArgument } from './names/resolve.ts'
import { createS3Keys } from './names/s3.ts'
import { createOrigins, createTokens } from './nodes/access.ts'
import { adminCalls } from './nodes/admin-calls.ts'
import { admissionCalls } from './nodes/admission.ts'
import { toDagStatus, toGcResult, toNodeInfo, toNodeStatus, toPeers, toUsage } from './nodes/json.ts'
import { listOf, listOfAll } from './nodes/list.ts'
import { createNodes, type Fetch, jsonPost, type NodeAt, type Nodes, type Post } from './nodes/nodes.ts'
import { receiveBuffers } from './nodes/receive-buffers.ts'
import type { DagStatus, NodeStatus, Signalled } from './nodes/types.ts'
import { wait } from './nodes/wait.ts'
import { checkClientOptions, withCheckedBucket, withCheckedOptions } from './options.ts'
import { createBucket } from './upload/bucket.ts'
import { type PutDependencies, putCar, putFile, putTree } from './upload/importer.ts'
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
  const nodes = createNodes(known, fetch, { post: ownPost, onProgress: options.onProgress })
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
  own: Partial<Client> = {}
): Client {
  /** The name of the last read. The next read is probably part of it, so its mirrors are tried too. */
  let lastRefName: string | undefined
  const fetchBlock: FetchBlock = (cid, request) => fetchAny(cid, { ref: lastRefName, ...request })
  const first = nodes.all[0] as NodeAt
  const encryption: Encryption = {
    ...encryptionOptions,
    isPersonalNetwork: memoizeSuccess(() => isPersonalNetwork(nodes))
  }
  const reader = createDecryptingReader(fetchBlock, encryption.secrets)

  const readable = createRefs(nodes, key)
  const refs = withHiddenNames(readable, encryption.secrets)
  const decryptName = nameDecryptor(encryption.secrets)
  /** Resolves a text that may start with a name to a CID or `CID/path`. */
  const locate = async (target: CID | string, signal?: AbortSignal): Promise<CID | string> => {
    if (typeof target !== 'string' || isCidPath(target)) {
      lastRefName = undefined
      const stored = await storedPath(rootOf(target), pathOf(target), signal)
      return stored === undefined ? target : [rootOf(target), ...stored].join('/')
    }
    const { root, path, key, ref } = await resolve(target, signal)
    lastRefName = ref && `${ref.owner}/${ref.hiddenAs ?? toRefName(ref.name)}`
    return [root, ...(key === undefined ? path : [key])].join('/')
  }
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

  const pins = createPins(nodes, cidAt, encryption.secrets, reader)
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

  async function* retainedFor(target: CID | string | undefined, signal: AbortSignal | undefined) {
    const { owner } = splitOwner(`${target ?? ''}`)
    const { retainedRoots } = await import('./lazy-calls.ts')
    yield* retainedRoots({ pins, refs }, { signal })
    if (owner !== undefined) yield* retainedRoots({ pins, refs }, { owner, signal })
  }
  const recordsOf = (signal: AbortSignal | undefined, root?: CID, target?: CID | string): Records => ({
    reader,
    signal,
    pins: () => reader.records(() => retainedFor(target, signal), root, { signal })
  })

  const loadLocks = async () => (await import('./lazy-calls.ts')).createStateLocks(nodes, encryption.secrets)

  function status(): Promise<NodeStatus>
  function status(cid: CID | string, options?: Signalled): Promise<DagStatus>
  async function status(cid?: CID | string, { signal }: Signalled = {}): Promise<NodeStatus | DagStatus> {
    if (cid === undefined)
      return await inPlainText(toNodeStatus(await nodes.anyJson({ path: '/v1/status' })), decryptName)
    return await statusAt(nodes, await cidAt(cid, signal), signal)
  }
  return withCheckedOptions({
    put: (source, options = {}) => asPut(() => putFile(deps, source, expandNaming(options))),
    putDir: (entries, options = {}) => asPut(() => putTree(deps, entries, expandNaming(options))),
    locate: (target, { signal } = {}) => cidAt(target, signal),
    place: (target, { signal } = {}) => locate(target, signal),
    meant: (target, { signal } = {}) => resolve(target, signal),
    getBlock: async (cid, { signal, decrypt } = {}) =>
      (decrypt === true ? reader.fetchBlock : fetchBlock)(parseCid(cid), { signal }),
    done: receiveBuffers.give,
    status,
    async whatIf(lose, options = {}) {
      const { whatIf } = await import('./lazy-calls.ts')
      const found = await whatIf({ nodes, refs, pins: pins.list({ signal: options.signal }) }, lose, options)
      return { ...found, network: await inPlainText(found.network, decryptName) }
    },
    async waitFor(cid, { replicas, signal }) {
      for (;;) {
        signal?.throwIfAborted()
        const current = await status(cid, { signal })
        if (hasCopies(current, replicas)) return current
        await wait(POLL_MS, signal)
      }
    },
    refs: retainingRefs({ ...deps, refs }),
    bucket: (name) => withCheckedBucket(createBucket({ ...deps, refs: readable }, name)),
    trash: lazyTrash({ ...deps, refs: readable, keyId: key?.id }),
    locks: {
      list: async (options) => (await loadLocks()).list(options),
      lift: async (node, options) => (await loadLocks()).lift(node, options)
    },
    mirrors: lazyMirrors(nodes, refs, { key, decryptName }),
    async kept(name, options = {}) {
      const { retainedContentOf } = await import('./lazy-calls.ts')
      const reading = { nodes, refs, fetchBlock }
      return await retainedContentOf(reading, name, { ...options, secrets: encryption.secrets })
    },
    s3Keys: createS3Keys(nodes),
    tokens: createTokens(nodes),
    origins: createOrigins(nodes),
    pins,
    async nameState(name, { signal } = {}) {
      const ref = await currentRef(refs, name, signal)
      if (ref?.root === undefined) return undefined
      return { ref, encrypted: await isEncryptedRoot(reader, ref.root, signal) }
    },
    isEncrypted: (root, { signal } = {}) => isEncryptedRoot(reader, parseCid(root), signal),
    spare: (name, now, { signal } = {}) => retainCurrent(deps, name, { now, signal }),
    share: async (target, options = {}) =>
      (await import('./lazy-calls.ts')).share(deps, await locate(target, options.signal), options),
    car: {
      async export(cid, { signal } = {}) {
        const root = await cidAt(cid, signal)
        const { dagBlocks } = await import('./download/walks.ts')
        const blocks = dagBlocks(root, (cid) => fetchBlock(cid, { signal }), { readAhead: READ_AHEAD_BLOCKS })
        return streamOf(carOf([root], blocks))
      },
      import: (source, options = {}) => asPut(() => putCar(deps, source, expandNaming(options)))
    },
    async link(target, options = {}) {
      const located = await locate(target, options.signal)
      return await (await import('./lazy-calls.ts')).link(deps, { target, located }, options)
    },
    ...contentCalls({ nodes, fetchBlock: reader.fetchBlock, locate, recordsOf }),
    ...nodeCalls(nodes, first, decryptName),
    ...own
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

function contentCalls({ nodes, fetchBlock, locate: resolveName, recordsOf }: Contents) {
  const blockOf = (signal?: AbortSignal) => (cid: CID) => fetchBlock(cid, { signal })
  return {
    get: async (cid, options) => getFile(fetchBlock, await resolveName(cid, options?.signal), options),
    walk: (cid, { signal } = {}) =>
      listOf(async function* () {
        yield* walkFrom(fetchBlock, await resolveName(cid, signal), signal)
      }),
    async *getTree(cid, options = {}) {
      yield* treeFrom(fetchBlock, await resolveName(cid, options.signal), options)
    },
    ls: (cid, { signal } = {}) =>
      listOf(async function* () {
        const at = await locate(fetchBlock, await resolveName(cid, signal), signal)
        yield* readDirectory(at, blockOf(signal))
      }),
    async stat(target, { signal } = {}) {
      const where = await resolveName(target, signal)
      const root = rootOf(where)
      const cid = await locate(fetchBlock, where, signal)
      const { type, size } = await statOf(cid, blockOf(signal))
      // The nodes do not know the CIDs inside an encrypted tree: its status is the whole tree's.
      const status = await statusAt(nodes, isStored(cid) ? cid : root, signal)
      const { digestsByCid } = await import('./lazy-calls.ts')
      const digests =
        type === 'file' ? await digestsByCid(recordsOf(signal, root, target), [cid], root) : undefined
      return { cid, type, size, digests: digests?.get(`${cid}`) ?? {}, status }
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
  } satisfies Partial<Client>
}

/** Calls about the nodes themselves, rather than their data. */
function nodeCalls(nodes: Nodes, first: NodeAt, decryptName: ReturnType<typeof nameDecryptor>) {
  return {
    node: async () => toNodeInfo(await nodes.anyJson({ path: '/v1/node' })),
    peers: () => listOfAll(async () => toPeers(await nodes.anyJson({ path: '/v1/peers' }))),
    async *events(options = {}) {
      yield* (await import('./lazy-calls.ts')).eventsOf(nodes, options)
    },
    async forget(id, { signal } = {}) {
      await nodes.json(first, { method: 'DELETE', path: `/v1/peers/${encodeURIComponent(id)}`, signal })
    },
    page: async ({ secret } = {}) => (await import('./lazy-calls.ts')).signInLink(nodes, first, secret),
    safetyWithout: async (lose, { signal } = {}) =>
      inPlainText(await (await import('./lazy-calls.ts')).safetyWithout(nodes, lose, signal), decryptName),
    ...adminCalls(nodes, first),
    ...admissionCalls(nodes, first),
    prove: async (cid, options = {}) =>
      (await import('./lazy-calls.ts')).proveDag(nodes, parseCid(cid), options),
    async salvage({ name, owner, hiddenAs = name }, { signal, ...options } = {}) {
      const request = jsonPost('/v1/salvage', { ...options, name: toRefName(hiddenAs), owner }, signal)
      return (await nodes.json(first, request)) as Damage
    },
    scrub: async (options = {}) => (await import('./lazy-calls.ts')).scrub(nodes, first, options),
    scrubNetwork: async (options = {}) =>
      (await import('./lazy-calls.ts')).scrubNetwork(nodes, first, options),
    fsck: async (options = {}) => (await import('./lazy-calls.ts')).fsck(nodes, first, options),
    importBucket: async (name, options) =>
      (await import('./lazy-calls.ts')).importBucket(nodes, first, { ...options, name }),
    async usage({ signal } = {}) {
      const report = toUsage(await nodes.anyJson({ path: '/v1/usage', signal }))
      return { ...report, names: await Promise.all(report.names.map(decryptName)) }
    },
    gc: async ({ now = false, signal } = {}) =>
      toGcResult(await nodes.json(first, { method: now ? 'POST' : 'GET', path: '/v1/gc', signal })),
    leave: async (options = {}) => (await import('./lazy-calls.ts')).leave(nodes, first, options),
    async stop() {
      await nodes.json(first, { method: 'POST', path: '/v1/stop' })
    }
  } satisfies Partial<Client>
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

/** Spells out the encrypted names of a status. Most statuses have none, and need no further code. */
async function inPlainText<T extends Safety>(status: T, decryptName: DecryptName): Promise<T> {
  if (status.nameProblems === undefined && !status.reason.includes(HIDDEN_PREFIX)) return status
  return await (await import('./lazy-calls.ts')).withPlainNames(status, decryptName)
}
