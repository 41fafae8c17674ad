/** Download of whole names, pins and states, whose type and encryption only their root tells. */
import { saveItems } from '../state/download.ts'
import type { NameEntry } from '../state/names.ts'
import { openSource } from '../state/open-source.ts'
import { runRepeatable } from '../state/tasks.ts'

export function downloadRoots(roots: readonly Pick<NameEntry, 'root' | 'name'>[]): Promise<void> {
  return runRepeatable('Downloading', async (report) => {
    for (const { root, name } of roots) {
      const source = await openSource(root)
      const entry = await source.list([], { prefix: '', limit: 1 }, new AbortController().signal)
      await saveItems(source, [{ ...entry, name, path: [] }], report)
    }
    return undefined
  })
}
