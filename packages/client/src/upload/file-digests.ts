/**
 * Single-pass import with file digests: yields a tree's blocks and those of its digest record. The record is
 * streamed, so memory is bounded for any number of files.
 */

import {
  type ByteSource,
  createDigester,
  type Digester,
  type DigestName,
  type Digests,
  type HashName,
  inOrder,
  isHashed,
  type Root,
  type TreeEntry,
  type TreeOptions,
  treeBlocks,
  UNRECORDED_BYTES_MAX
} from '@cairn/blocks'
import { pieceBytes } from '@cairn/core'
import { leavesOf } from '#aside'
import type { UploadBlocks } from '../nodes/upload-blocks.ts'
import { createRecordWriter } from './digest-record.ts'
import type { Expectation } from './expect.ts'

export type OnFile = (path: readonly string[], file: Root, digests: Digests) => void

export interface DigestedOptions {
  /** The digests to store in the record. */
  names: readonly DigestName[]
  expected?: Expectation | undefined
  /** The name to record for a single file. */
  rootName: string
  /** Called for each file after its last block has been consumed. */
  onFile?: OnFile | undefined
  hash?: HashName
  chunkerFor?: TreeOptions['chunkerFor']
  layout?: TreeOptions['layout']
}

/** @throws CairnError DIGEST_MISMATCH before returning the root, so that nothing is pinned */
export async function* digestedBlocks(
  tree: AsyncIterable<TreeEntry> | Iterable<TreeEntry>,
  { names, expected, rootName, hash, onFile, chunkerFor, layout }: DigestedOptions
): UploadBlocks {
  let loose = false
  const named = hash === undefined ? {} : { hash }
  const options = {
    ...named,
    chunkerFor,
    layout,
    leaves: hash === undefined || hash === 'sha2-256' ? leavesOf : undefined,
    onLoose() {
      loose = true
    }
  }
  const computed = inOrder([...names, ...(expected?.names ?? [])])
  if (computed.length === 0) {
    const root = yield* treeBlocks(tree, { ...options, onFile: (path, file) => onFile?.(path, file, {}) })
    return { ...bareRoot(root), ...(loose ? { loose } : {}) }
  }
  const digester = createDigester(computed)
  const record = names.length === 0 ? undefined : createRecordWriter(named)
  let pending: PendingDigests = {}
  let lastReport: Promise<void> = Promise.resolve()
  let root: 'file' | 'directory' = 'directory'
  let waitingReports = 0
  const reportLater = async (before: Promise<void>, file: ImportedFile, promised: PendingDigests) => {
    waitingReports++
    await before
    report(file, await promised)
    waitingReports--
  }
  const report = ({ file, path, isPacked }: ImportedFile, digests: Digests): void => {
    onFile?.(path, file, digests)
    const { cid, size } = file
    const text = path.length === 0 ? rootName : path.join('/')
    expected?.see({ path: text, cid, size, digests })
    if (isPacked && size <= UNRECORDED_BYTES_MAX) return
    const stored: { [name in DigestName]?: string } = {}
    for (const name of names) if (digests[name] !== undefined) stored[name] = digests[name]
    record?.add({ path: text, cid, size, digests: stored })
  }
  const blocks = treeBlocks(
    withDigesting(tree, { digester, names: computed }, (promised) => {
      pending = promised
    }),
    {
      ...options,
      onFile(path, file, isPacked) {
        if (path.length === 0) root = 'file'
        if (waitingReports === 0 && !(pending instanceof Promise))
          return report({ path, file, isPacked }, pending)
        lastReport = reportLater(lastReport, { path, file, isPacked }, pending)
        lastReport.catch(() => {}) // awaited at the end
      }
    }
  )
  try {
    let next = await blocks.next()
    for (; next.done !== true; next = await blocks.next()) {
      yield next.value
      for (const block of record?.drain() ?? []) yield block
    }
    await lastReport
    expected?.end(root)
    const digests = record?.end()
    yield* record?.drain() ?? []
    return {
      ...bareRoot(next.value),
      ...(digests === undefined ? {} : { digests }),
      ...(loose ? { loose } : {})
    }
  } finally {
    await blocks.return(undefined as never) // the source is closed even if the reader stops early
    await digester.close()
  }
}

/** The root of a single known file is that file, whose `digests` would pass for a digest record. */
const bareRoot = ({ cid, size, dagSize }: Root): Root => ({ cid, size, dagSize })

interface ImportedFile {
  path: readonly string[]
  file: Root
  isPacked: boolean
}

/** Those of a known or hashed file need no promise. */
type PendingDigests = Digests | Promise<Digests>

/** An already imported file, with its digests. */
export type KnownFile = Root & { digests?: Digests }

/** Passes the content of the tree's files through the digester, unless they come with their digests. */
async function* withDigesting(
  tree: AsyncIterable<TreeEntry> | Iterable<TreeEntry>,
  { digester, names }: { digester: Digester; names: readonly DigestName[] },
  onEnd: (promised: PendingDigests) => void
): AsyncGenerator<TreeEntry> {
  for await (const entry of tree) {
    if (entry.type !== 'file') {
      yield entry
      continue
    }
    const { known, content } = entry
    const digests = known === undefined ? digestsIn(content, names) : ((known as KnownFile).digests ?? {})
    if (digests !== undefined) onEnd(digests)
    yield digests === undefined ? { ...entry, content: digestedPieces(content, digester, onEnd) } : entry
  }
}

/** Undefined unless the content has all of these. */
function digestsIn(content: ByteSource, names: readonly DigestName[]): Digests | undefined {
  if (!isHashed(content) || names.some((name) => content.digests[name] === undefined)) return undefined
  return Object.fromEntries(names.map((name) => [name, content.digests[name]]))
}

async function* digestedPieces(
  content: ByteSource,
  digester: Digester,
  onEnd: (promised: Promise<Digests>) => void
): AsyncGenerator<Uint8Array> {
  try {
    for await (const chunk of content) {
      const piece = pieceBytes(chunk)
      await digester.update(piece)
      yield piece
    }
  } catch (cause) {
    digester.end() // reset, because the import may continue with the next file
    throw cause
  }
  onEnd(digester.end())
}
