/** Streaming zip archive of a directory. */
import type { GetBlock } from '@cairn/blocks'
import { zipDateOf } from '@cairn/blocks'
import type { Files } from '@cairn/node'
import { makeZip, predictLength } from 'client-zip'
import type { CID } from 'multiformats/cid'
import { type ArchiveEntry, archiveEntries } from './archive-entries.ts'

interface Source {
  files: Files
  getBlock: GetBlock
  signal: AbortSignal
}

type Entries = Parameters<typeof makeZip>[0]

/** Limit on the walk that measures an archive, ms. nginx waits 60 s for the response's headers. */
const MEASURING_MS_MAX = 30_000

/** The archive has no top-level folder, because unpacking tools create one named after the zip. */
export async function* zipOf(cid: CID, source: Source): AsyncGenerator<Uint8Array> {
  const entries = entriesOf(cid, source)
  try {
    // Cancelling the writer would leave its current file open, so the entries are closed instead.
    yield* makeZip(entries as Entries, { buffersAreUTF8: true }).values({ preventCancel: true })
  } finally {
    await entries.return()
  }
}

/** The exact length of `zipOf`, from a walk that reads no content. Undefined if that takes too long. */
export async function zipLengthOf(cid: CID, source: Source): Promise<bigint | undefined> {
  const endMs = performance.now() + MEASURING_MS_MAX
  const entries: ({ name: string } | { name: string; size: number })[] = []
  for await (const { name, entry } of namedEntries(cid, source)) {
    source.signal.throwIfAborted()
    if (performance.now() > endMs) return undefined
    if (entry.type === 'directory') entries.push({ name })
    else entries.push({ name, size: entry.type === 'file' ? entry.size : bytesOf(entry).length })
  }
  return predictLength(entries)
}

async function* namedEntries(cid: CID, { getBlock }: Source) {
  for await (const entry of archiveEntries(cid, getBlock, { backslashes: false })) {
    const path = entry.path.join('/')
    if (entry.type !== 'directory') yield { name: path || cid.toString(), entry }
    else if (path !== '') yield { name: `${path}/`, entry }
  }
}

async function* entriesOf(cid: CID, source: Source) {
  const { files, signal } = source
  for await (const { name, entry } of namedEntries(cid, source)) {
    const seconds = entry.type === 'report' ? undefined : entry.attributes?.mtime?.seconds
    const header = { name, lastModified: zipDateOf(seconds) }
    if (entry.type === 'directory') yield header
    else if (entry.type === 'file') {
      const pieces = files.get(entry.cid, { signal })[Symbol.asyncIterator]()
      try {
        yield { ...header, size: entry.size, input: { [Symbol.asyncIterator]: () => pieces } }
      } finally {
        await pieces.return?.()
      }
    } else yield { ...header, input: bytesOf(entry) }
  }
}

/** A zip has no symlinks that all systems know, so one becomes a file with its target. */
function bytesOf(entry: ArchiveEntry & { type: 'report' | 'symlink' }): Uint8Array {
  return entry.type === 'report' ? entry.bytes : entry.target
}
