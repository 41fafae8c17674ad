/** `cairn trash`: list, restore and purge deleted files. */
import { HIDDEN_PREFIX } from '@cairn/blocks'
import type { Client, TrashEntry } from '@cairn/client'
import { CairnError, toRefName } from '@cairn/core'
import type { Command } from 'commander'
import { count, momentText, operand, plural, safe, size } from '../output/format.ts'
import { retainedNotice } from '../output/refs.ts'
import { confirm } from '../session/confirm.ts'
import { act, type Program, type Session } from '../session/session.ts'

export function addTrash(root: Command, program: Program): void {
  const trash = root
    .command('trash')
    .summary('undo deletions within a name: ls, restore, purge')
    .description(
      'What cairn rm NAME/PATH or the web UI deletes or moves can be restored for seven days. ' +
        'Deleted files use space until then, unless they are purged.'
    )
    .helpCommand(false)
  trash
    .command('ls')
    .argument('[NAME]', 'only the entries of this name')
    .summary('list what can be restored, newest first')
    .action(act(program, list))
  trash
    .command('restore')
    .argument('<ID|NAME>', 'an entry, or the newest entry of a name')
    .summary('bring files back, without overwriting any')
    .option('--into <FOLDER>', 'restore into this folder of the same name')
    .action(act(program, restore))
  trash
    .command('purge')
    .argument('[ID|NAME]', 'an entry, or all entries of a name')
    .summary('delete entries for good, and free their space')
    .option('--all', 'purge every entry')
    .option('--yes', 'do not ask before purging several entries')
    .action(act(program, purge))
}

const isOf = (entry: TrashEntry, name: string): boolean => toRefName(entry.name) === toRefName(name)

async function list({ out, signal, ...session }: Session, name: string | undefined): Promise<void> {
  const all = await (await session.client()).trash.list({ signal })
  const entries = all.filter((entry) => name === undefined || isOf(entry, name))
  if (entries.length === 0) return out.info(`The trash has nothing${name ? ` of ${safe(name)}` : ''}.`)
  await out.list(entries, ['ID', 'NAME', 'WHAT', '>FILES', '>SIZE', 'UNTIL'], (entry) => [
    entry.id,
    safe(entry.name),
    whatOf(entry),
    count(entry.objects),
    size(entry.bytes),
    momentText(entry.expiresMs)
  ])
}

function whatOf({ action, label, encrypted }: TrashEntry): string {
  const paths = encrypted && label.startsWith(HIDDEN_PREFIX) ? '(encrypted)' : safe(label)
  return `${action === 'move' ? 'moved' : 'deleted'} ${paths}`
}

/** The entry with this id, or else the entries of this name. @throws CairnError NOT_FOUND */
function select(all: readonly TrashEntry[], selector: string): [TrashEntry, ...TrashEntry[]] {
  const byId = all.filter(({ id }) => id === selector)
  const [first, ...rest] = byId.length > 0 ? byId : all.filter((entry) => isOf(entry, selector))
  if (first !== undefined) return [first, ...rest]
  throw new CairnError('NOT_FOUND', `no online node knows a trash entry for ${safe(selector)}`, {
    hint: 'it may have been restored or purged, or have expired; list the trash: cairn trash ls'
  })
}

async function restore(session: Session, selector: string, command: Command): Promise<void> {
  const client = await session.client()
  const [entry] = select(await client.trash.list({ signal: session.signal }), selector)
  await restoreFromTrash(session, client, entry, command.opts<{ into?: string }>().into)
}

/** @throws CairnError PRECONDITION_FAILED, after restoring the rest, if a file had to be skipped */
export async function restoreFromTrash(
  { out, signal }: Pick<Session, 'out' | 'signal'>,
  client: Client,
  entry: TrashEntry,
  into = ''
): Promise<void> {
  const { id, name, action } = entry
  const onProgress = (files: number) =>
    out.live.show(() => `restoring: ${count(files)} of ${plural(entry.objects, 'file')}`)
  const result = await client.trash.restore(entry, { into, onProgress, signal })
  const { restored, present, skipped, skippedKeys } = result
  out.result({ id, name, ...result }, () => `restored in ${safe(name)}: ${plural(restored, 'file')}`)
  if (present > 0) out.info(`${plural(present, 'file')} existed already, unchanged.`)
  if (skipped === 0) {
    if (present > 0) out.info(`The entry stays in the trash. To remove it: cairn trash purge ${id}`)
    return
  }
  const why = action === 'move' ? 'changed since the move' : 'a newer file has the same path'
  const keys = [...skippedKeys.map(safe), ...(skipped > skippedKeys.length ? ['…'] : [])].join(', ')
  throw new CairnError('PRECONDITION_FAILED', `${plural(skipped, 'file')} not restored (${why}): ${keys}`, {
    hint:
      action === 'move'
        ? `see where they are now: cairn ls ${operand(name)}`
        : `restore into another folder: cairn trash restore ${id} --into restored`
  })
}

async function purge(session: Session, selector: string | undefined, command: Command): Promise<void> {
  const { out, signal } = session
  const { all = false, yes = false } = command.opts<{ all?: boolean; yes?: boolean }>()
  if (all === (selector !== undefined)) {
    throw new CairnError('BAD_REQUEST', 'give either an entry, a name or --all', {
      hint: 'list the trash: cairn trash ls'
    })
  }
  const client = await session.client()
  const listed = await client.trash.list({ signal })
  const entries = selector === undefined ? listed : select(listed, selector)
  const [first] = entries
  if (first === undefined) return out.info('The trash has nothing.')
  if (entries.length > 1 && !yes) {
    const bytes = entries.reduce((sum, entry) => sum + entry.bytes, 0)
    await confirm(session, `${count(entries.length)} entries (${size(bytes)}) will be deleted for good.`)
  }
  for (const { id, name, objects, bytes } of entries) {
    await client.trash.purge(id, { signal })
    const text = () => `purged ${id} of ${safe(name)}: ${plural(objects, 'file')}, ${size(bytes)}`
    out.result({ purged: id, name, objects, bytes }, text)
  }
  out.info(retainedNotice(entries.every((entry) => isOf(entry, first.name)) ? first.name : undefined))
}
