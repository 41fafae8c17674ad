/**
 * Read of what a ref retains, before its update. Tracks directories, symlinks, file roots, the content below
 * a file's attributes, and the digest record. The other blocks of a file are retained with its root.
 */
import { CODECS, dagBlocks, type GetBlock, idOfCid, isInlined, readNode, sealLabel } from '@cairn/blocks'
import { CairnError, facetsOf, omitUndefined } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { FetchBlock } from '../download/fetch-blocks.ts'
import { createDecryptingReader, type DecryptingReader } from '../encryption/decrypting-reader.ts'
import { decodeLazy, encryptedFiles, type LazyCid } from '../encryption/file-map.ts'
import type { Nodes } from '../nodes/nodes.ts'
import { createTreeCacheFeed } from '../nodes/tree-cache-feed.ts'
import type { Pin } from '../nodes/types.ts'
import { createYielder } from '../nodes/wait.ts'
import { checkTrees, readLossToken } from './copy-count.ts'
import { intactBlocks, intactFiles, skippingUnreadable } from './intact-blocks.ts'
import { provenRoot, putFacts } from './put-metadata.ts'
import { currentRef } from './read-before-update.ts'
import type { Ref, Refs } from './ref-types.ts'
import { type Kept, type KeptCopies, type KeptLimit, retainedRecords } from './retained-blocks.ts'
import { type TreeCache, withCache } from './tree-cache.ts'

/** Maximum tree entries tracked, at up to 200 bytes of heap each, or 500 if encrypted. */
const ENTRIES_MAX = 2_500_000
/** Concurrent reads of nodes, most of which are tiny. */
const READS_MAX = 256

interface RetainedContentDependencies {
  nodes: Nodes
  refs: Pick<Refs, 'get' | 'owners'>
  fetchBlock: FetchBlock
}

interface RetainedContentOptions extends KeptLimit {
  signal?: AbortSignal | undefined
  cache?: TreeCache | undefined
  /** A later state than the ref's, which was pinned while the ref had no quorum. */
  pin?: Pin | undefined
  /** The result of an earlier put, whose entries have not changed. */
  unchanged?: { cid: CID; digests: CID | undefined } | undefined
  secrets: readonly Uint8Array[]
}

/**
 * Undefined if the ref does not exist or is marked as damaged, if its content may expire before the update,
 * or if its copies cannot be counted.
 */
export async function retainedContentOf(
  { nodes, refs, fetchBlock: fetchStored }: RetainedContentDependencies,
  name: string,
  options: RetainedContentOptions
): Promise<Kept | undefined> {
  const { signal, secrets, pin, entriesMax = ENTRIES_MAX, onTooLarge } = options
  const feed = createTreeCacheFeed(nodes, signal)
  const fetchBlock = withCache(async (cid, request) => {
    const bytes = await fetchStored(cid, request)
    if (cid.code === CODECS.raw) await feed.add(bytes) // no file is read, so this is encrypted metadata
    return bytes
  }, options.cache)
  const getBlock = (cid: CID) => fetchBlock(cid, { signal })
  try {
    const state = await (pin ? stateOfPin(nodes, pin, signal) : stateOfRef({ nodes, refs }, name, signal))
    if (state === undefined) return undefined
    const { sequence, records, copies } = state
    const { root } = copies
    if (options.unchanged !== undefined) return await unchangedContentOf(fetchStored, state, options)
    const reader = createDecryptingReader(fetchBlock, secrets)
    if (copies.isMissing) {
      const intact = await intactContentOf({ nodes, reader, getBlock }, state, options).catch(ifExpected)
      await feed.flush()
      return intact ?? { sequence, has: () => false, copies }
    }
    const retained = await entriesBelow(root, entriesMax, { get: getBlock, cache: options.cache })
    if (retained === undefined) return void onTooLarge?.()
    for (const record of records)
      for await (const { cid } of dagBlocks(record, getBlock, { unread: true }))
        retained.add(idOfCid(cid.bytes))
    const encrypted = secrets.length === 0 ? undefined : await encryptedFiles(reader, root, signal)
    await feed.flush()
    return { sequence, has: (cid) => retained.has(idOfCid(cid.bytes)), encrypted, copies }
  } catch (error) {
    return ifExpected(error)
  }
}

/** Reads only the root, and the head of an encrypted tree. A put would encrypt with the first key. */
async function unchangedContentOf(
  fetchBlock: FetchBlock,
  { sequence, records: [record], copies, bytes }: CountedState,
  { unchanged, secrets, signal }: RetainedContentOptions
): Promise<Kept | undefined> {
  const { root: cid } = copies
  if (copies.isMissing || bytes === undefined || unchanged?.cid.equals(cid) !== true) return undefined
  const { digests } = unchanged
  if (digests !== undefined && !digests.equals(record)) return undefined
  const [secret] = secrets
  const head = await createDecryptingReader(fetchBlock, secrets.slice(0, 1)).head(cid, { signal })
  const encrypted = head &&
    secret && { size: head.size, label: (text: string) => sealLabel(secret, cid, text) }
  const unchangedRoot = { cid, size: bytes, dagSize: bytes, ...omitUndefined({ digests, encrypted }) }
  return { sequence, has: (one) => one.equals(cid), copies, unchangedRoot }
}

function ifExpected(error: unknown): undefined {
  if (CairnError.is(error) && EXPECTED.includes(error.code)) return undefined
  throw error
}

/** What a put may skip of a state that lacks blocks. */
async function intactContentOf(
  { nodes, reader, getBlock }: { nodes: Nodes; reader: DecryptingReader; getBlock: GetBlock },
  { sequence, records, copies }: CountedState,
  { signal, secrets, entriesMax = ENTRIES_MAX }: RetainedContentOptions
): Promise<Kept> {
  const { root, wanted } = copies
  const request = { roots: [root, ...records], replicas: wanted, blocksMax: 2 * entriesMax, signal }
  const ids = await intactBlocks(nodes, getBlock, request)
  const decrypt: GetBlock = (cid) => reader.fetchBlock(cid, { signal })
  const remains = { head: reader.head, fetchBlock: skippingUnreadable(decrypt) }
  const files = secrets.length === 0 ? undefined : await encryptedFiles(remains, root, signal)
  return {
    sequence,
    has: (cid) => ids.has(idOfCid(cid.bytes)),
    encrypted: files && (await intactFiles(files, ids, decrypt)),
    // The claims that were lost with the blocks are restored only after the commit, so it gets no proof.
    copies: { ...copies, replicas: wanted, isPartial: true, lossToken: undefined, base: undefined }
  }
}

interface CountedState extends Pick<Kept, 'sequence'> {
  /** Its digest record, if it has one. */
  records: CID[]
  copies: KeptCopies
  /** The size that its put has recorded. */
  bytes?: number | undefined
}

async function stateOfRef(
  { nodes, refs }: Omit<RetainedContentDependencies, 'fetchBlock'>,
  name: string,
  signal: AbortSignal | undefined
): Promise<CountedState | undefined> {
  const current = await currentRef(refs, name, signal)
  if (current?.root === undefined || current.lifetimeMs > 0 || facetsOf(current.metadata).isDamaged)
    return undefined
  const { root, sequence } = current
  const records = retainedRecords(current).slice(0, 1)
  const copies = await copiesOf(nodes, current, { roots: [root, ...records], signal })
  return { sequence, records, copies, bytes: putFacts(current)?.bytes }
}

/** Does not read the ref, which may have no quorum. The count therefore proves nothing to a later put. */
async function stateOfPin(
  nodes: Nodes,
  { owner, root, digests, replicas, lifetimeMs }: Pin,
  signal: AbortSignal | undefined
): Promise<CountedState | undefined> {
  if (lifetimeMs > 0) return undefined
  const records = digests === undefined ? [] : [digests]
  const count = await checkTrees(
    nodes,
    { owner, name: `${root}` },
    { roots: [root, ...records], replicas, signal }
  )
  return { sequence: 0, records, copies: { ...count, root, wanted: replicas, lossToken: undefined } }
}

/** The blocks of a state that had all its copies are not counted again while no node has lost a replica. */
async function copiesOf(
  nodes: Nodes,
  ref: Ref,
  { roots, signal }: { roots: [CID, ...CID[]]; signal: AbortSignal | undefined }
): Promise<KeptCopies> {
  const [root] = roots
  const wanted = ref.replicas
  const lossToken = await readLossToken(nodes, signal)
  const proof = provenRoot(ref)
  const proven = proof?.lossToken === lossToken ? proof?.root : undefined
  if (proven === `${root}`)
    return { root, replicas: wanted, wanted, isMissing: false, lossToken, base: proven }
  const count = await checkTrees(nodes, ref, { roots, replicas: wanted, base: proven, signal })
  const base = count.replicas >= wanted ? `${root}` : proven
  return { ...count, root, wanted, lossToken, base }
}

/** The ids of the tracked blocks of a tree. Undefined if it is too large. Cached ones need no promise. */
async function entriesBelow(
  root: CID,
  entriesMax: number,
  { get, cache }: { get: GetBlock; cache: TreeCache | undefined }
): Promise<Set<string> | undefined> {
  const ids = new Set([idOfCid(root.bytes)])
  const yieldIfDue = createYielder()
  let entries = 0
  for (const pending: LazyCid[] = [root]; pending.length > 0; await yieldIfDue()) {
    const cids = pending
      .splice(-READS_MAX)
      .map(decodeLazy)
      .filter(({ code }) => code === CODECS['dag-pb'])
    const blocks = cids.map((cid) => (isInlined(cid) ? cid.multihash.digest : cache?.get(cid)))
    const missing = [...cids.entries()].filter(([i]) => blocks[i] === undefined)
    await Promise.all(
      missing.map(async ([i, cid]) => {
        blocks[i] = await get(cid)
      })
    )
    for (const [i, cid] of cids.entries()) {
      const node = readNode(cid, blocks[i] as Uint8Array)
      if (node.type === 'symlink' || (node.type === 'file' && node.links.length > 1)) continue
      for (const link of node.links) {
        const { size } = ids
        if (ids.add(idOfCid(link.cid)).size === size || node.type === 'file') continue
        if (++entries > entriesMax) return undefined
        if (link.cid[1] !== CODECS.raw) pending.push(link.cid) // the second byte is the codec
      }
    }
  }
  return ids
}

/**
 * Errors that mean the ref is missing or not fully readable, or that the token may not count its copies. The
 * update then reuses nothing.
 */
const EXPECTED: readonly CairnError['code'][] = [
  'NOT_FOUND',
  'FORBIDDEN',
  'NO_PROVIDER',
  'BLOCK_CORRUPT',
  'DATA_LOST',
  'BAD_DAG',
  'UNSAFE_PATH',
  'WRONG_SECRET'
]
