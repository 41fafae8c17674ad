/** Streaming tar archive of a file or directory. */
import type { GetBlock } from '@cairn/blocks'
import type { Files } from '@cairn/node'
import { createTarPacker, type TarPackController } from 'modern-tar'
import type { CID } from 'multiformats/cid'
import { archiveEntries } from './archive-entries.ts'

interface Source {
  files: Files
  getBlock: GetBlock
  signal: AbortSignal
}

/** The top-level entry is named after the CID. */
export function tarOf(cid: CID, source: Source): AsyncIterable<Uint8Array> {
  const { readable, controller } = createTarPacker()
  pack(cid, controller, source)
    .then(() => controller.finalize()) // throws if the reader has cancelled
    .catch((error: unknown) => controller.error(error)) // the reader of the stream gets the error
  return readable
}

async function pack(cid: CID, controller: TarPackController, source: Source): Promise<void> {
  const { files, getBlock, signal } = source
  for await (const entry of archiveEntries(cid, getBlock, { backslashes: true })) {
    if (entry.type === 'report') {
      const body = controller
        .add({ name: [cid, ...entry.path].join('/'), size: entry.bytes.length })
        .getWriter()
      await body.write(entry.bytes)
      await body.close()
      continue
    }
    const { attributes } = entry
    const mtime = new Date((attributes?.mtime?.seconds ?? 0) * 1_000)
    const mode = attributes?.mode === undefined ? {} : { mode: attributes.mode }
    const header = { name: [cid.toString(), ...entry.path].join('/'), size: 0, mtime, ...mode }
    if (entry.type === 'file') {
      const body = controller.add({ ...header, size: entry.size }).getWriter()
      for await (const bytes of files.get(entry.cid, { signal })) await body.write(bytes)
      await body.close()
    } else if (entry.type === 'directory') {
      await controller.add({ ...header, name: `${header.name}/`, type: 'directory' }).close()
    } else {
      const linkname = new TextDecoder().decode(entry.target)
      await controller.add({ ...header, type: 'symlink', linkname }).close()
    }
  }
}
