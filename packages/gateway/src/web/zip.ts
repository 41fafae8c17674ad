/** A directory as a zip, made while it is read: what every system opens without another program. */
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

/** What is in the directory, without a folder round it: who unpacks it gets one named as the zip. */
export function zipOf(cid: CID, source: Source): AsyncIterable<Uint8Array> {
  return makeZip(entriesOf(cid, source) as Entries, { buffersAreUTF8: true })
}

async function* entriesOf(cid: CID, { files, getBlock, signal }: Source) {
  for await (const entry of archiveEntries(cid, getBlock, { backslashes: false })) {
    if (entry.type === 'report') {
      yield { name: entry.path.join('/'), input: entry.bytes }
      continue
    }
    if (entry.path.length === 0 && entry.type === 'directory') continue
    const name = entry.path.length === 0 ? cid.toString() : entry.path.join('/')
    const about = { name, lastModified: modified(entry) }
    if (entry.type === 'directory') yield { ...about, name: `${name}/` }
    else if (entry.type === 'file')
      yield { ...about, size: entry.size, input: files.get(entry.cid, { signal }) }
    else yield { ...about, input: entry.target } // a zip has no symlinks that all systems know
  }
}

function modified({ attributes }: WalkEntry): Date {
  return attributes?.mtime === undefined ? new Date() : new Date(attributes.mtime.seconds * 1_000)
}
