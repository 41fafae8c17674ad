/** `cairn store restore`: lists and restores the backups on a surviving disk, without a node. */
import { createBackups, type FoundTree, type RestoreOptions } from '@cairn/backup'
import { CairnError } from '@cairn/core'
import type { Command } from 'commander'
import { count, operand, plural, safe, size } from '../output/format.ts'
import { act, type Program, type Session } from '../session/session.ts'
import { printWritten } from './get.ts'

export function addStoreRestore(store: Command, program: Program): void {
  store
    .command('restore')
    .argument('<DIR>', 'a data directory, one of its disks, or a folder of segments')
    .argument('[ROOT[/PATH]]', 'the state to restore (default: the only one)')
    .summary('restore a backup from a surviving disk, without a network')
    .description(
      'Without --target, list the states on the disk that your encryption key can read. It needs no node, ' +
        'and changes nothing in DIR. On a new machine, run cairn key recover first.'
    )
    .option('-o, --target <PATH>', 'where to restore it')
    .option('--force', 'overwrite existing files that differ')
    .option('--hard-links', 'restore recorded hard links')
    .option('--owners', 'restore recorded owners')
    .option('--xattrs', 'restore recorded extended attributes')
    .action(act(program, run))
}

async function run(
  session: Session,
  path: string,
  what: string | undefined,
  command: Command
): Promise<void> {
  const { out, signal } = session
  const { target, ...flags } = command.opts<Partial<RestoreOptions>>()
  const hint = `cairn store restore ${operand(path)} ROOT --target PATH`
  if (what !== undefined && target === undefined)
    throw new CairnError('BAD_REQUEST', 'a restore needs a path to write to', { hint })
  const { openOffline } = await import('@cairn/node')
  const disk = await openOffline(path, {
    onDamage: (message) => out.warn(`skipped: ${safe(message)}`),
    onProgress(blocks) {
      signal.throwIfAborted()
      out.live.show(() => `reading the disk: ${plural(blocks, 'block')}`)
    }
  })
  if (what === undefined) out.live.show(() => 'searching for backups')
  const { trees, locked } =
    what === undefined ? await createBackups(session).findOnDisk(disk) : { trees: [], locked: 0 }
  const root = what ?? (trees.length === 1 ? `${trees[0]?.root}` : undefined)
  if (target !== undefined && root !== undefined)
    return printWritten(out, await createBackups(session).restoreFromDisk(disk, root, { ...flags, target }))
  if (trees.length === 0) {
    const others =
      locked === 0 ? '' : `; another encryption key is needed for ${plural(locked, 'state')} on it`
    throw new CairnError('NOT_FOUND', `found no backup that can be read in ${safe(path)}${others}`, {
      hint: locked === 0 ? 'try another disk of the network' : 'restore the key with cairn key recover'
    })
  }
  await out.list(trees, ['ROOT', 'LAST CHANGE', '>FILES', '>SIZE', 'CONTENT'], rowOf)
  if (target === undefined) return out.info(`To restore one: ${hint}`)
  throw new CairnError('BAD_REQUEST', 'the disk has several states, so nothing was restored', { hint })
}

function rowOf({ root, modifiedMs, files, bytes, names, isComplete }: FoundTree): string[] {
  const modified = modifiedMs === 0 ? '-' : new Date(modifiedMs).toISOString().slice(0, 19).replace('T', ' ')
  const content = safe(names.join(', ')) + (isComplete ? '' : ' (parts are on other disks)')
  return [`${root}`, modified, count(files), size(bytes), content]
}
