/**
 * Downloads. The browser streams plain content itself. Encrypted content is decrypted into a blob first, or,
 * if the browser has no space for that, into a file that the user picks.
 */
import { sized } from '@cairn/core'
import { NoBlobSpaceError } from './blobs.ts'
import type { Item, Source } from './source.ts'
import { dismiss, type Report, runRepeatable, runTask, tasks } from './tasks.ts'

/** Lifetime of a download's object URL, ms. A browser has begun to save by then. */
const SAVING_MS = 60_000

/** Only Chromium has it, and only in a secure context. */
declare const showSaveFilePicker:
  | ((options: { suggestedName: string }) => Promise<FileSystemFileHandle>)
  | undefined

const nameOf = ({ type, name }: Item): string => (type === 'directory' ? `${name}.zip` : name)

export function download(source: Source, items: readonly Item[]): Promise<void> {
  return runRepeatable('Downloading', (report) => saveItems(source, items, report))
}

export async function saveItems(source: Source, items: readonly Item[], report: Report): Promise<undefined> {
  for (const [index, item] of items.entries()) {
    const name = nameOf(item)
    if (source.link !== undefined) {
      // A browser does not show why a download has failed, for example which machines are asleep.
      if (item.type === 'file') await source.read(item, { bytesMax: 1 })
      // The node decodes the name twice, as file gateways do.
      const query = new URLSearchParams({ download: 'true', filename: encodeURIComponent(name) })
      save(`${await source.link(item)}?${query}`, name)
      continue
    }
    const blob = await source.read(item, progressOf(item, report)).catch((error: unknown) => {
      throw error instanceof NoBlobSpaceError ? withAlternative(error, source, items.slice(index)) : error
    })
    const url = URL.createObjectURL(blob)
    save(url, name)
    setTimeout(() => URL.revokeObjectURL(url), SAVING_MS)
  }
}

function progressOf(item: Item, report: Report): { onBytes(done: number): void } {
  const { size } = item
  const lead = `Decrypting ${nameOf(item)}`
  return {
    onBytes: (done) =>
      size === undefined
        ? report(`${lead}: ${sized(done)}`)
        : report(`${lead}: ${sized(done)} of ${sized(size)}`, done / size)
  }
}

function save(href: string, name: string): void {
  Object.assign(document.createElement('a'), { href, download: name }).click()
}

/** A picker needs a click of its own, so it is only offered. @param left begins with the item that failed */
function withAlternative(error: Error, source: Source, left: readonly Item[]): Error {
  const [item, ...others] = left as [Item, ...Item[]]
  if (typeof showSaveFilePicker === 'undefined') return error
  const run = () =>
    runTask('Saving', async (report) => {
      const file = await showSaveFilePicker({ suggestedName: nameOf(item) }).catch(unlessCancelled)
      if (file === undefined || source.pieces === undefined) return undefined
      for (const task of tasks.value) if (task.offer === offer) dismiss(task.id)
      await writeFile(file, source.pieces(item, progressOf(item, report)))
      if (others.length > 0) void download(source, others)
      return `Saved ${nameOf(item)}.`
    })
  const offer = { label: 'Save to disk', run }
  return Object.assign(new Error(`This browser window has no space for ${nameOf(item)}.`), { offer })
}

function unlessCancelled(error: Error): undefined {
  if (error.name !== 'AbortError') throw error
  return undefined
}

/** The file gets its content only once all has arrived. */
async function writeFile(file: FileSystemFileHandle, pieces: AsyncIterable<Uint8Array>): Promise<void> {
  const writable = await file.createWritable()
  try {
    for await (const piece of pieces) await writable.write(piece as BufferSource)
  } catch (error) {
    await writable.abort()
    throw error
  }
  await writable.close()
}
