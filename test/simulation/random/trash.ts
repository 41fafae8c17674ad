/** Removals of objects, of a name and of the backup, and the trash entries that must undo them. */

import type { Content } from '../oracle/census.ts'
import { takeCensus } from '../oracle/census.ts'
import { isVersionOf } from '../oracle/history.ts'
import { describe, type Entry } from '../oracle/ledger.ts'
import { Violation } from '../oracle/violation.ts'
import type { Host } from '../scenario/host.ts'
import { DAY } from '../scenario/simulate.ts'
import { tryCommand } from './commands.ts'
import { readFolder } from './folders.ts'
import { expectLocks, LOCK_DAYS } from './locks.ts'
import { readObject } from './objects.ts'
import { isEverybodyOn, sideOf, type Trashed } from './run.ts'
import { BACKUP, BUCKET, type TrashWork } from './steps.ts'
import { attempt, mustSucceed, remove, type Writer, write } from './write.ts'

const DEFAULT_DAYS = 7
const LONG_DAYS = 20

interface ListedEntry {
  readonly id: string
  readonly root: string
}

export async function playTrashWork(writer: Writer, work: TrashWork): Promise<void> {
  const { ledger } = writer.run.oracle
  const newest = ledger.entries.findLast(({ type }) => type === 'trash entry')
  switch (work.type) {
    case 'trash':
    case 'trash-for-long':
      return await trashObject(writer, work.key, work.type === 'trash' ? undefined : LONG_DAYS)
    case 'skip-trash':
      return void (await remove(writer, `${BUCKET}/${work.key}`, `rm ${BUCKET}/${work.key} --permanent`))
    case 'trash-name':
      return await trashName(writer, work.name)
    case 'trash-backup':
    case 'remove-backup':
      return await removeBackup(writer, { isPermanent: work.type === 'remove-backup' })
    case 'untrash':
    case 'untrash-into':
      return newest && (await restore(writer, newest, { isInPlace: work.type === 'untrash' }))
    case 'purge':
      ledger.release((entry) => entry === newest)
      return newest && void (await tryCommand(writer.host, `trash purge ${newest.title}`))
  }
}

export async function listTrash(host: Host): Promise<ListedEntry[]> {
  return (await host.api<{ entries: ListedEntry[] }>('/v1/trash')).entries
}

/**
 * Call it before the removal. An entry is not owed if what it takes had lost blocks before, or has some
 * only on the other side of a split. Its root stays unknown if the node fails after the command.
 */
function expectEntry({ run, host, label }: Writer, contents: readonly Content[], days = DEFAULT_DAYS) {
  const { oracle } = run
  const census = takeCensus(sideOf(run, host))
  const mayLackBlocks = oracle.losses > 0 || run.splitOff !== undefined
  // The blocks of an encrypted object are unknown.
  const isComplete = (content: Content) =>
    content.root ? census.isIntact(content) : !content.isEncrypted && census.copiesOf(content) > 0
  const isDestroyed = mayLackBlocks && !contents.every(isComplete)
  const expiresMs = oracle.endOfLifetime(days * DAY)
  return async (id: string, trashed: Trashed): Promise<void> => {
    const root = (await attempt(run, listTrash(host)))?.find((entry) => entry.id === id)?.root
    if (root !== undefined) oracle.track(label, root)
    run.trash.set(id, trashed)
    const retained = {
      type: 'trash entry',
      label,
      title: id,
      content: { files: {}, root },
      expiresMs
    } as const
    oracle.ledger.add(retained, { isDestroyed, isRecordReplicated: isEverybodyOn(run) })
  }
}

async function trashObject(writer: Writer, key: string, days: number | undefined): Promise<void> {
  const target = `${BUCKET}/${key}`
  const contents = writer.run.oracle.possibleContents(target)
  const record = expectEntry(writer, contents, days)
  const output = await remove(writer, target, `rm ${target} --json${days ? ` --lifetime ${days}d` : ''}`)
  const id: string | undefined = output && JSON.parse(output).trash?.id
  if (id !== undefined) await record(id, { key, candidates: contents })
}

/** The trash has only its latest state. */
async function trashName(writer: Writer, name: string): Promise<void> {
  const { oracle } = writer.run
  const candidates = oracle.possibleContents(name)
  const record = expectEntry(writer, candidates)
  oracle.nameStates.release(name)
  const output = await remove(writer, name, `rm ${name} --json`)
  if (output === undefined) return
  const id: string | undefined = JSON.parse(output).trash?.id
  if (id === undefined) throw new Violation('retained data stays', `${name} is not in the trash`)
  await record(id, { name, candidates })
}

/** In a private network, the user's next backup would then continue the other person's name. */
async function removeBackup(writer: Writer, { isPermanent = false }): Promise<void> {
  const { run, host } = writer
  const { oracle, backupStates } = run
  if (run.network.kind === 'private' && run.otherPerson !== undefined) return
  // The command takes the states that it can list. While nodes are away, those may not be all.
  const states = isEverybodyOn(run) ? oracle.ledger.owed.filter(backupStates.includes) : []
  const all = oracle.ledger.entries.filter(backupStates.includes).map(({ content }) => content)
  const isAmongFriends = run.network.kind === 'friends'
  const record = expectEntry(writer, all, isAmongFriends ? LOCK_DAYS : DEFAULT_DAYS)
  if (isAmongFriends) await expectLocks(writer, states)
  let id: string | undefined
  oracle.ledger.doubt(backupStates.includes)
  await write(writer, BACKUP, undefined, async () => {
    const { exit, stderr } = await tryCommand(host, `backup rm ${BACKUP}${isPermanent ? ' --permanent' : ''}`)
    if (exit !== 0) return undefined
    oracle.ledger.release(backupStates.includes)
    id = /To undo: cairn trash restore (\w+)/.exec(stderr)?.[1]
    if (id === undefined && !isPermanent)
      throw new Violation('retained data stays', `${BACKUP} is not in the trash`)
    return 0
  })
  if (id !== undefined) await record(id, { states })
}

/** It must succeed in a sound network, except that it overwrites nothing. */
export async function restore(writer: Writer, entry: Entry, { isInPlace = false } = {}): Promise<void> {
  const { run, host, label } = writer
  const { oracle } = run
  const trashed = run.trash.get(entry.title!)!
  const mustRestore = mustSucceed(run) && oracle.ledger.owed.includes(entry)
  const folder = 'key' in trashed && !isInPlace ? `restored-${entry.title}` : undefined
  const name = 'name' in trashed ? trashed.name : BACKUP
  const target = 'key' in trashed ? [BUCKET, folder, trashed.key].filter(Boolean).join('/') : name
  // The command may fail late, so it may take effect at any time.
  if ('candidates' in trashed)
    for (const content of trashed.candidates) oracle.beginWrite(target, { label, content })
  else oracle.historyOf(BACKUP).mayRevive()
  entry.isInDoubt = true
  const line = `trash restore ${entry.title} --json${folder ? ` --into ${folder}` : ''}`
  const { exit, stdout } = await tryCommand(host, line)
  const hasSkipped = stdout.includes('PRECONDITION_FAILED')
  if (exit !== 0 && !hasSkipped) {
    if (mustRestore)
      throw new Violation('retained data stays', `${describe(entry)} cannot be restored: ${stdout}`)
    return
  }
  if (exit === 0) oracle.ledger.release((one) => one === entry)
  if ('states' in trashed) {
    const record = { isRecordReplicated: isEverybodyOn(run), isDestroyed: entry.isDestroyed }
    for (const state of trashed.states) oracle.ledger.add(state, record)
  } else if (exit === 0) await checkRestored(writer, target, trashed.candidates, mustRestore)
}

async function checkRestored(
  { run, host }: Writer,
  target: string,
  candidates: readonly Content[],
  mustRead: boolean
): Promise<void> {
  const read = target.startsWith(`${BUCKET}/`) ? readObject : readFolder
  const failure = await read(run, host, target)
  const { current } = run.oracle.historyOf(target)
  if (mustRead && (failure !== undefined || !candidates.some(({ files }) => isVersionOf(current, files))))
    throw new Violation(
      'retained data stays',
      `${target} is not back from the trash: ${failure ?? current.label}`
    )
}
