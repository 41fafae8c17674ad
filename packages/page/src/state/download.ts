/** Downloads. The browser streams plain content itself; encrypted content is decrypted into a blob first. */
import { sized } from '@cairn/core'
import type { Item, Source } from './source.ts'
import { runTask } from './tasks.ts'

/** Lifetime of a download's object URL, ms. A browser has begun to save by then. */
const SAVING_MS = 60_000

export function download(source: Source, items: readonly Item[]): Promise<void> {
  return runTask('Downloading', async (report) => {
    for (const item of items) {
      const { size } = item
      const name = item.type === 'directory' ? `${item.name}.zip` : item.name
      if (source.link !== undefined) {
        // A browser does not show why a download has failed, for example which machines are asleep.
        if (item.type === 'file') await source.read(item, { bytesMax: 1 })
        // The node decodes the name twice, as file gateways do.
        const query = new URLSearchParams({ download: 'true', filename: encodeURIComponent(name) })
        save(`${await source.link(item)}?${query}`, name)
        continue
      }
      const onBytes = (done: number) =>
        size === undefined
          ? report(`Decrypting ${name}: ${sized(done)}`)
          : report(`Decrypting ${name}: ${sized(done)} of ${sized(size)}`, done / size)
      const url = URL.createObjectURL(await source.read(item, { onBytes }))
      save(url, name)
      setTimeout(() => URL.revokeObjectURL(url), SAVING_MS)
    }
    return undefined
  })
}

function save(href: string, name: string): void {
  Object.assign(document.createElement('a'), { href, download: name }).click()
}
