/**
 * Backups and a restore of existing folders, such as those of a system, with all their metadata. `rsync -n`
 * then compares each restored copy with them, by content, modes, owners, times, links and attributes.
 */
import { readdirSync, statSync } from 'node:fs'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { commonParent } from '../../packages/backup/test/support/internals.ts'
import { type Bench, LONG_COMMAND_MS, measureStep, type Tool } from './backup-tools.ts'
import { run } from './daemons.ts'

export const METADATA_FLAGS = ['--owners', '--hard-links', '--xattrs']
const NAME = 'system'
const RSYNC = ['--dry-run', '--itemize-changes', '--checksum', '--delete', '--numeric-ids', '-aHAX']
const DIFFERENCES_SHOWN = 20

/** Returns the lines of the report besides its tables. A difference in Cairn's copy sets the exit code. */
export async function measureSystem(
  folders: readonly string[],
  scratch: string,
  { tools, results }: Pick<Bench, 'tools' | 'results'>
): Promise<string[]> {
  const bench = { tools, results, round: 0, inputs: folders }
  const lines = [`Input: ${describe(folders)}.`]
  console.error(lines[0])
  // The folders themselves are never written to, so the change is made in a further one.
  const own = join(scratch, 'changing')
  await mkdir(own)
  const paths = [...folders, own]
  const backUp = (tool: Tool) => tool.backUp(NAME, paths)
  await writeFile(join(own, 'note'), 'first')
  await measureStep(bench, { time: 'first backup', size: 'first backup' }, backUp)
  await measureStep(bench, { time: 'unchanged' }, backUp)
  await writeFile(join(own, 'note'), 'second')
  await measureStep(bench, { time: 'one file changed', size: 'one file changed' }, backUp)
  const targetOf = (column: number): string => join(scratch, `restored-${column}`)
  await measureStep({ ...bench, inputs: [] }, { time: 'restore' }, (tool, column) =>
    tool.restore(NAME, targetOf(column))
  )
  for (const [column, tool] of tools.entries()) {
    const differences: string[] = []
    for (const path of paths) {
      const copy = tool.restoredAt(targetOf(column), commonParent(paths), path)
      const output = await run('rsync', [...RSYNC, `${path}/`, `${copy}/`], {}, LONG_COMMAND_MS)
      if (output !== '') differences.push(...output.split('\n').map((line) => `    ${line} (in ${path})`))
    }
    lines.push(`${results.columns[column]}: \`rsync -n\` finds ${differences.length} differences.`)
    lines.push(...differences.slice(0, DIFFERENCES_SHOWN))
    console.error(`  ${results.columns[column]}: ${differences.length} differences`)
    if (differences.length > 0 && column === 0) process.exitCode = 1
  }
  return lines
}

function describe(folders: readonly string[]): string {
  const total = { files: 0, folders: 0, symlinks: 0, bytes: 0 }
  const visit = (folder: string): void => {
    total.folders++
    for (const entry of readdirSync(folder, { withFileTypes: true })) {
      const path = join(folder, entry.name)
      if (entry.isDirectory()) visit(path)
      if (entry.isSymbolicLink()) total.symlinks++
      if (!entry.isFile()) continue
      total.files++
      total.bytes += statSync(path).size
    }
  }
  for (const folder of folders) visit(folder)
  const { files, symlinks, bytes } = total
  const size = `${(bytes / 1e9).toFixed(2)} GB`
  return `${files} files with ${size}, ${total.folders} folders and ${symlinks} symlinks`
}
