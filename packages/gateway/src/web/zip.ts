/** Streaming zip archive of a directory. */
import type { GetBlock, WalkEntry } from '@cairn/blocks'
import type { Files } from '@cairn/node'
import { makeZip } from 'client-zip'
import type { CID } from 'multiformats/cid'
import { archiveEntries } from './archive-entries.ts'

interface Source {
  files: Files
  getBlock: GetBlock
  signal: AbortSignal
}

type Entries = Parameters<typeof makeZip>[0]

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

async function* entriesOf(cid: CID, { files, getBlock, signal }: Source) {
  for await (const entry of archiveEntries(cid, getBlock, { backslashes: false })) {
    if (entry.type === 'report') {
      yield { name: entry.path.join('/'), input: entry.bytes }
      continue
    }
    if (entry.path.length === 0 && entry.type === 'directory') continue
    const name = entry.path.length === 0 ? cid.toString() : entry.path.join('/')
    const header = { name, lastModified: modified(entry) }
    if (entry.type === 'directory') yield { ...header, name: `${name}/` }
    else if (entry.type === 'file') {
      const pieces = files.get(entry.cid, { signal })[Symbol.asyncIterator]()
      try {
        yield { ...header, size: entry.size, input: { [Symbol.asyncIterator]: () => pieces } }
      } finally {
        await pieces.return?.()
      }
    } else yield { ...header, input: entry.target } // a zip has no symlinks that all systems know
  }
}

function modified({ attributes }: WalkEntry): Date {
  return attributes?.mtime === undefined ? new Date() : new Date(attributes.mtime.seconds * 1_000)
}
