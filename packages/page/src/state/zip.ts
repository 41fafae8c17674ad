/** Zip archive of a folder that only the browser can decrypt. The node makes those of other folders. */

import { zipDateOf } from '@cairn/blocks'
import type { Client } from '@cairn/client'
import { makeZip } from 'client-zip'

/** @param target `CID/path`. The archive has no top-level folder, because unpacking tools create one */
export async function* zipOf(client: Client, target: string): AsyncGenerator<Uint8Array> {
  // Safari cannot iterate over a stream.
  const reader = makeZip(entriesOf(client, target)).getReader()
  for (let next = await reader.read(); !next.done; next = await reader.read()) yield next.value
}

async function* entriesOf(client: Client, target: string) {
  for await (const entry of client.content.getTree(target)) {
    const name = entry.path.join('/')
    if (name === '') continue
    // Zip readers on Windows treat it as a separator, so the file could land outside the folder.
    if (name.includes('\\'))
      throw new Error(
        `a zip file cannot hold the name "${name}". Download the files of this folder separately`
      )
    const header = { name, lastModified: zipDateOf(entry.attributes?.mtime?.seconds) }
    if (entry.type === 'directory') yield { ...header, name: `${name}/` }
    else if (entry.type === 'file') yield { ...header, input: entry.content as AsyncIterable<Uint8Array> }
    else yield { ...header, input: entry.target } // a zip has no symlinks that all systems know
  }
}
