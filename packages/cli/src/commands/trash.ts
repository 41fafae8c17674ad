/** `cairn trash`: list, restore and purge deleted files. */
import { HIDDEN_PREFIX } from '@cairn/blocks'
import type { Client, Restored, TrashEntry } from '@cairn/client'
import { CairnError, toRefName } from '@cairn/core'
import type { Command } from 'commander'
import { count, momentText, operand, plural, safe, size } from '../output/format.ts'
import type { Output } from '../output/output.ts'
import { retainedNotice } from '../output/refs.ts'
import { confirm } from '../session/confirm.ts'
import { act, type Program, type Session } from '../session/session.ts'
import { bringBackStates, reportRemovedStates } from './backup-locks.ts'
import { forceOption, isHidden } from './rm-locked.ts'

export function addTrash(root: Command, program: Program): void {
  const trash = root
    .command('trash')
    .summary('undo deletions: ls, restore, purge')
    .description(
      'What cairn rm or the web UI removes or moves, and removed backups, stay for seven days; ' +
        'among friends, backups stay for 14. Deleted files use space until then, unless they are purged.'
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
    .addOption(forceOption())
    .action(act(program, purge))
}

const isOf = ({ name: first, names = [first] }: TrashEntry, name: string): boolean =>
  names.some((one) => toRefName(one) === toRefName(name))

/** Whether it holds a name or pin that this machine cannot decrypt. */
const isLocked = ({ names = [] }: TrashEntry): boolean => names.some((name) => isHidden({ name }))

const nounOf = ({ action }: TrashEntry): string => (action === 'remove' ? 'item' : 'file')

const nameOf = (entry: TrashEntry): string => (isHidden(entry) ? '(encrypted)' : safe(entry.name))

async function list(session: Session, name: string | undefined): Promise<void> {
  const { out, signal } = session
  const all = await (await session.client()).trash.list({ signal })
  const entries = all.filter((entry) => name === undefined || isOf(entry, name))
  const lacksEntry = (backup: string) =>
    !all.some((entry) => entry.action === 'remove' && isOf(entry, backup))
  const locked = await reportRemovedStates(
    session,
    (backup) => (name ?? backup) === backup && lacksEntry(backup)
  )
  if (entries.length === 0) {
    if (locked === 0) out.info(`The trash has nothing${name ? ` of ${safe(name)}` : ''}.`)
    return
  }
  await out.list(entries, ['ID', 'NAME', 'WHAT', '>FILES', '>SIZE', 'UNTIL'], (entry) => [
    entry.id,
    nameOf(entry),
    whatOf(entry),
    ...amountsOf(entry),
    momentText(entry.expiresMs)
  ])
}

/** The entry of a removal counts names and pins instead of files, and has no size for a bucket. */
function amountsOf({ action, objects, bytes }: TrashEntry): [files: string, size: string] {
  if (action !== 'remove') return [count(objects), size(bytes)]
  return ['-', bytes === 0 ? '-' : size(bytes)]
}

function whatOf({ action, label, encrypted, names = [] }: TrashEntry): string {
  if (action === 'remove') return `removed as a whole${names.length > 1 ? ', with others' : ''}`
  const paths = encrypted && label.startsWith(HIDDEN_PREFIX) ? '(encrypted)' : safe(label)
  return `${action === 'move' ? 'moved' : 'deleted'} ${paths}`
}

/** The entry with this id, or else the entries of this name. @throws CairnError NOT_FOUND */
function select(all: readonly TrashEntry[], selector: string): [TrashEntry, ...TrashEntry[]] {
  const byId = all.filter(({ id }) => id === selector)
  const [first, ...rest] = byId.length > 0 ? byId : all.filter((entry) => isOf(entry, selector))
  if (first !== undefined) return [first, ...rest]
  throw noEntry(selector)
}

function noEntry(selector: string): CairnError {
  return new CairnError('NOT_FOUND', `no online node knows a trash entry for ${safe(selector)}`, {
    hint: 'it may have been restored or purged, or have expired; list the trash: cairn trash ls'
  })
}

async function restore(session: Session, selector: string, command: Command): Promise<void> {
  const client = await session.client()
  const { into } = command.opts<{ into?: string }>()
  const all = await client.trash.list({ signal: session.signal })
  const hasEntry = all.some((entry) => entry.id === selector || isOf(entry, selector))
  // A thief may have bypassed the trash, or left an entry that fails or lacks the locked states.
  const states = into === undefined ? await bringBackStates(session, selector) : 0
  if (hasEntry) await restoreFromTrash(session, client, select(all, selector)[0], into)
  if (!hasEntry && states === 0) throw noEntry(selector)
}

/** @throws CairnError PRECONDITION_FAILED, after restoring the rest, if a file had to be skipped */
async function restoreFromTrash(
  { out, signal }: Pick<Session, 'out' | 'signal'>,
  client: Client,
  entry: TrashEntry,
  into = ''
): Promise<void> {
  const onProgress = (files: number) => showRestoring(out, files, entry.objects)
  printRestored(out, entry, await client.trash.restore(entry, { into, onProgress, signal }))
}

export function showRestoring(out: Output, files: number, total: number): void {
  out.live.show(() => `restoring: ${count(files)} of ${plural(total, 'file')}`)
}

/** @throws CairnError PRECONDITION_FAILED if a part was not restored */
export function printRestored(out: Output, entry: TrashEntry, result: Restored): void {
  const { id, name, action } = entry
  const { restored, present, skipped, skippedKeys } = result
  out.result({ id, name, ...result }, () =>
    action === 'remove'
      ? `restored: ${nameOf(entry)}  ${plural(restored, 'item')}`
      : `restored in ${safe(name)}: ${plural(restored, 'file')}`
  )
  if (present > 0) out.info(`${plural(present, nounOf(entry))} existed already, unchanged.`)
  if (skipped === 0) {
    if (present > 0) out.info(`The entry stays in the trash. To remove it: cairn trash purge ${id}`)
    return
  }
  if (action === 'remove') {
    throw new CairnError(
      'PRECONDITION_FAILED',
      `not restored, because the name is in use: ${safe(skippedKeys.join(', '))}`,
      {
        hint: `remove that name, and repeat: cairn trash restore ${id}`
      }
    )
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
  const {
    all = false,
    yes = false,
    force = false
  } = command.opts<{ all?: boolean; yes?: boolean; force?: boolean }>()
  if (all === (selector !== undefined)) {
    throw new CairnError('BAD_REQUEST', 'give either an entry, a name or --all', {
      hint: 'list the trash: cairn trash ls'
    })
  }
  const client = await session.client()
  const listed = await client.trash.list({ signal })
  const selected = selector === undefined ? listed : select(listed, selector)
  const entries = selected.filter((entry) => force || !isLocked(entry))
  if (entries.length < selected.length) {
    const locked = plural(selected.length - entries.length, 'entry', 'entries')
    const others = `${locked} that this machine cannot decrypt`
    if (entries.length === 0)
      throw new CairnError('WRONG_SECRET', `nothing was purged: ${others} may be another person's`, {
        hint: 'to purge anyway, add --force'
      })
    out.info(`Leaving ${others}. To purge those too, add --force.`)
  }
  const [first] = entries
  if (first === undefined) return out.info('The trash has nothing.')
  if (entries.length > 1 && !yes) {
    const bytes = entries.reduce((sum, entry) => sum + entry.bytes, 0)
    await confirm(session, `${count(entries.length)} entries (${size(bytes)}) will be deleted for good.`)
  }
  for (const entry of entries) {
    const { id, name, objects, bytes } = entry
    await client.trash.purge(id, { signal })
    const text = () => `purged ${id} of ${nameOf(entry)}: ${plural(objects, nounOf(entry))}, ${size(bytes)}`
    out.result({ purged: id, name, objects, bytes }, text)
  }
  out.info(
    retainedNotice(
      entries.every((entry) => entry.action !== 'remove' && isOf(entry, first.name)) ? first.name : undefined
    )
  )
  await reportRemovedStates(session, (backup) => entries.some((entry) => isOf(entry, backup)))
}
