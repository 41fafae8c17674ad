/** A network before and after many removed names are filled into its archives. */
import { join } from 'node:path'
import { figure, progress } from '../mark/report.ts'
import { archivedRecord, archiveMb, fillArchives } from './archives.ts'
import { type Base, createBase, REMOVED_NAME } from './base.ts'
import { withCluster } from './cluster.ts'
import { measureStarts } from './many-pins.ts'
import type { AddColumn } from './report.ts'

export async function measureRemovedNames(
  { directory, count }: { directory: string; count: number },
  addColumn: AddColumn
): Promise<void> {
  const base = await createBase(join(directory, 'removed-names'), 1)
  await measure(base, 1, addColumn)
  const template = await archivedRecord(base, REMOVED_NAME)
  await fillArchives(base, {
    count: count - 1,
    template,
    nameOf: (index) => `job-${index}`,
    fieldsOf: () => ({})
  })
  await measure(base, count, addColumn)
}

async function measure(base: Base, count: number, addColumn: AddColumn): Promise<void> {
  const title = `removed names: ${figure(count)}`
  progress(title)
  const values = addColumn(title)
  values.set('archive of a node, MB', await archiveMb(base))
  await withCluster(base, async (cluster) => {
    await cluster.startAll()
    await measureStarts(cluster, base, values)
    // It would be refused if the removed names counted against the limit.
    const startedMs = performance.now()
    await cluster.node(0).client.refs.set(`after-${count}`, base.samples[0] as string)
    values.set('creation of a name, ms', performance.now() - startedMs)
    await cluster.untilQuiet()
  })
}
