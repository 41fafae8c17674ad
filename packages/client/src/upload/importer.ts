/** Importers for files, trees and CARs. Each yields blocks to upload and returns the root to retain. */
import { DEFAULT_DIGESTS, type DigestName, type HashName, loadHash, type TreeEntry } from '@cairn/blocks'
import type { CID } from 'multiformats/cid'
import { createDecryptingReader, type DecryptingReader } from '../encryption/decrypting-reader.ts'
import type { PlainBlocks, StoredFiles } from '../encryption/encrypt-upload.ts'
import { type Encryption, type SecretOf, secretFor } from '../encryption/encryption.ts'
import type { Pins } from '../names/pins.ts'
import { currentRef } from '../names/read-before-update.ts'
import { type Kept, rootAlone, withoutRetained } from '../names/retained-blocks.ts'
import { fillingCache, type TreeCache, withCache } from '../names/tree-cache.ts'
import type { UploadBlocks } from '../nodes/upload-blocks.ts'
import type { ChunkingRequest } from './chunking.ts'
import type { Expect } from './expect.ts'
import type { OnFile } from './file-digests.ts'
import { type Put, startPut } from './put.ts'
import type { DryRun } from './quota-check.ts'
import { bytesOf, type DirEntry, type Source, sizeInMemory, treeOf } from './source.ts'
import type { UploadDependencies, UploadOptions } from './upload.ts'

export type PutDependencies = UploadDependencies & {
  encryption: Encryption
  reader: DecryptingReader
  pins: Pins
}

export interface PutOptions extends UploadOptions {
  /** The hash function for CIDs. Only sha2-256 gives the same CIDs as IPFS. */
  hash?: HashName
  /**
   * `fixed`, the default, gives the same CIDs as IPFS. `cdc` cuts files where their content says so: versions
   * of a file then share blocks even after an insertion. With `encrypt`, it also compresses, and packs
   * the small files of each directory.
   */
  chunker?: 'fixed' | 'cdc'
  /** With `cdc`: an earlier root whose fixed chunks are reused where they still match. Default: the ref's. */
  parent?: CID
  /** Called if the parent has too many files or fixed chunks to reuse them all. */
  onParentTooLarge?: () => void
  /**
   * Digests to compute for each file and store beside it, without changing its CID. Default: all four on
   * Node; none in browsers, where they cost seconds per 20 MB.
   */
  digests?: readonly DigestName[]
  /** Expected digests. On a mismatch nothing is pinned, and DIGEST_MISMATCH names the files. */
  expect?: Expect
  /** Content that the target ref already retains. It is not sent again, but counts in the result. */
  kept?: Kept
  /** For a directory: receives its interior blocks, so that the next `client.kept` need not fetch them. */
  cache?: TreeCache
  /** Called for each file after its last block. */
  onFile?: OnFile | undefined
  /** Encrypt on the client with its first key, so that no node can read the data. */
  encrypt?: boolean
}

export interface TreeOptions {
  /** Bytes of all files, for the progress. */
  total?: number
  /**
   * Walks the same entries again, with their sizes. In a public network, a put that cannot fit the quota then
   * fails before it sends anything. An array of Blobs, bytes or text needs none.
   */
  preview?: () => AsyncIterable<DirEntry> | Iterable<DirEntry>
}

/** For less content in memory, trying the put is as quick as checking the quota first. */
const CHECKED_BYTES_MIN = 4 * 1024 * 1024

export function putFile(
  deps: PutDependencies,
  source: Source,
  { hash, digests, expect, encrypt, chunker, parent, ...options }: PutOptions
): Put {
  const { pieces, total, name: own } = bytesOf(source)
  const name = options.name ?? own
  const details: UploadOptions = name === undefined ? options : { ...options, name }
  const file: TreeEntry = {
    type: 'file',
    path: [],
    content: pieces,
    ...(total === undefined ? {} : { size: total })
  }
  const cdc = cdcRequest(deps, { ...options, chunker, parent })
  const secretOf = secretForPut(deps, encrypt, options)
  const tree = () => [{ ...file, content: bytesOf(source).pieces }]
  const check = quotaCheck(deps, (total ?? 0) < CHECKED_BYTES_MIN ? undefined : tree, options)
  return startPut(
    deps,
    { blocks: blocksOf([file], { hash, digests, expect, name, secretOf, cdc, check }), total },
    { ...details, isEncrypted: async () => (await secretOf()) !== undefined }
  )
}

export function putTree(
  deps: PutDependencies,
  entries: AsyncIterable<DirEntry> | Iterable<DirEntry>,
  {
    hash,
    digests,
    expect,
    total,
    preview = previewOf(entries),
    kept,
    cache,
    onFile,
    encrypt,
    chunker,
    parent,
    ...options
  }: PutOptions & TreeOptions
): Put {
  const secretOf = secretForPut(deps, encrypt, options)
  const { signal } = options
  const reader = createDecryptingReader(withCache(deps.fetchBlock, cache), deps.encryption.secrets)
  const readLeaf = (leaf: CID) => deps.reader.fetchBlock(leaf, { signal }) // pages stay out of the cache
  const stored = kept?.encrypted && { files: kept.encrypted, reader, readLeaf, signal }
  const imported = blocksOf(treeOf(entries), {
    hash,
    digests,
    expect,
    name: options.name,
    onFile,
    secretOf,
    stored,
    check: quotaCheck(deps, preview && (() => treeOf(preview())), options),
    cdc: cdcRequest({ ...deps, reader }, { ...options, chunker, parent })
  })
  const all = cache === undefined ? imported : fillingCache(imported, cache)
  const getBlock = (cid: CID) => deps.fetchBlock(cid, { signal })
  const blocks = kept?.unchangedRoot
    ? rootAlone(kept.unchangedRoot, getBlock)
    : kept
      ? withoutRetained(all, kept, getBlock)
      : all
  return startPut(
    deps,
    { blocks, total },
    { ...options, incremental: { kept }, isEncrypted: async () => (await secretOf()) !== undefined }
  )
}

/** Undefined unless the entries can be read twice, and are worth a check. */
function previewOf(entries: AsyncIterable<DirEntry> | Iterable<DirEntry>): TreeOptions['preview'] {
  if (!Array.isArray(entries)) return undefined
  let bytes = 0
  for (const entry of entries) {
    const size = sizeInMemory(entry?.content)
    if (size === undefined) return undefined
    bytes += size
  }
  return bytes < CHECKED_BYTES_MIN ? undefined : () => entries
}

function quotaCheck(
  { nodes, encryption }: PutDependencies,
  tree: DryRun['tree'] | undefined,
  { replicas, signal }: UploadOptions
) {
  return async (dryRun: DryRun['blocksOf']): Promise<void> => {
    if (tree === undefined || !(await encryption.isPersonalNetwork())) return
    const { checkQuota } = await import('./send.ts')
    await checkQuota(nodes, { tree, blocksOf: dryRun, replicas, signal })
  }
}

/** Undefined for fixed chunks. @throws TypeError */
function cdcRequest(
  { refs, reader }: PutDependencies,
  options: UploadOptions &
    Pick<PutOptions, 'onParentTooLarge'> & { [K in 'chunker' | 'parent']: PutOptions[K] }
): ChunkingRequest | undefined {
  const { chunker = 'fixed', parent, ref, signal, onParentTooLarge } = options
  if (chunker === 'fixed') return undefined
  if (chunker !== 'cdc') throw new TypeError(`chunker must be 'fixed' or 'cdc', not ${String(chunker)}`)
  const parentOf = async () => parent ?? (ref && (await currentRef(refs, ref.name, signal))?.root)
  return { reader, signal, parentOf, onParentTooLarge }
}

/** A name with encrypted content stays encrypted unless the put itself has `encrypt: false`. */
export function secretForPut(
  deps: PutDependencies,
  encrypt: boolean | undefined,
  { ref, signal }: UploadOptions
): SecretOf {
  const byDefault = secretFor(deps.encryption, encrypt)
  if (encrypt !== undefined || ref === undefined) return byDefault
  const decide = async () =>
    (await byDefault()) ?? (await import('./send.ts')).secretOfName(deps, ref.name, signal)
  let decision: ReturnType<SecretOf> | undefined
  return () => (decision ??= decide())
}

async function* blocksOf(
  tree: AsyncIterable<TreeEntry> | Iterable<TreeEntry>,
  options: { [K in 'hash' | 'digests' | 'expect' | 'name' | 'onFile']?: PutOptions[K] | undefined } & {
    secretOf: SecretOf
    check?: ReturnType<typeof quotaCheck>
    stored?: StoredFiles | undefined
    cdc: ChunkingRequest | undefined
  }
): UploadBlocks {
  const { hash, digests: names = DEFAULT_DIGESTS, expect, name = '-', onFile, stored, cdc } = options
  const { secretOf, check } = options
  const secret = await secretOf()
  await check?.((again) => blocksOf(again, { hash, digests: names, name, secretOf, stored, cdc }))
  const expected = expect === undefined ? undefined : (await import('./expect.ts')).expectation(expect, name)
  if (hash !== undefined) await loadHash(hash)
  const chunking = cdc && (await import('./chunking.ts')).contentDefined(cdc, { secret, hash })
  const { digestedBlocks } = await import('./file-digests.ts')
  const blocks: PlainBlocks = (layout) =>
    digestedBlocks(tree, {
      chunkerFor: chunking?.chunkerFor,
      layout,
      names,
      expected,
      rootName: name,
      onFile,
      ...(hash === undefined ? {} : { hash })
    })
  if (secret === undefined) return yield* blocks()
  const { encrypted } = await import('../encryption/encrypt-upload.ts')
  return yield* encrypted(blocks, secret, {
    stored,
    compresses: chunking?.compresses,
    packs: chunking?.packs
  })
}

export function putCar(
  deps: PutDependencies,
  source: Source,
  { encrypt, ...options }: UploadOptions & Pick<PutOptions, 'encrypt'>
): Put {
  const blocks = async function* (): UploadBlocks {
    const { blocksOfCar, checkCarIsAllowed } = await import('./car.ts')
    await checkCarIsAllowed(deps.encryption, encrypt)
    return yield* blocksOfCar(deps, bytesOf(source).pieces, options.signal)
  }
  return startPut(deps, { blocks: blocks(), total: undefined }, options)
}
