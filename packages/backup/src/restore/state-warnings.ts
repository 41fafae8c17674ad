/** Warnings after a backup state was read: it is incomplete, or its name is behind the latest state. */
import { labelOfTitle, parseStateTitle } from '@cairn/blocks'
import type { Ref } from '@cairn/client'
import { CairnError, facetsOf, operand, safe } from '@cairn/core'
import type { Context } from '../api/context.ts'
import { isListedIncomplete } from '../migrations/undescribed.ts'
import { incompleteText } from '../policy/messages.ts'
import { descriptionOf } from '../states/descriptions.ts'
import { backupOfPartialPath, partialOf } from '../states/partial.ts'
import { backupRef } from '../states/record.ts'
import {
  allBackups,
  type BackupState,
  findState,
  latestState,
  parseNameAtState,
  statesToRead
} from '../states/states.ts'

/** The content has been written, so a failure is only a warning. */
export async function warnOfState(context: Context, what: string, { isBackup = false } = {}): Promise<void> {
  if (/^\s*https?:/i.test(what)) return
  try {
    if (await isPartial(context, what))
      context.reporter.warn('restored a partial state: it lacks the files that its run has not reached')
    else if (isBackup || (await mayBeBackup(context, what))) await checkState(context, what)
  } catch (error) {
    if (!CairnError.is(error)) throw error
    context.reporter.warn(
      `restored, but could not check whether the state is complete and the latest: ${safe(error.message)}`
    )
  }
}

async function isPartial({ signal, ...context }: Context, what: string): Promise<boolean> {
  const name = backupOfPartialPath(what)
  return name !== undefined && (await partialOf(await context.client(), name, signal)) !== undefined
}

/** Spares other content the listing of all pins. */
async function mayBeBackup({ signal, ...context }: Context, what: string): Promise<boolean> {
  if (parseNameAtState(what) !== undefined) return true
  const client = await context.client()
  const { ref } = await client.content.resolve(what, { signal })
  return (
    ref !== undefined &&
    facetsOf((await client.refs.get(ref.name, { owner: ref.owner, signal })).metadata).hasBackupReport
  )
}

async function checkState(context: Context, what: string): Promise<void> {
  const { reporter, signal } = context
  const client = await context.client()
  const dated = (await findState(what, client, signal))?.state
  if (dated !== undefined) {
    const name = parseStateTitle(dated.name)?.name ?? dated.name
    const state = { name, title: dated.name, root: dated.root }
    await warnOfSharedLabel(context, name, dated)
    return await warnIfIncomplete(context, state, await backupRef(client, name, signal))
  }
  for (const [name, states] of await allBackups(client, signal)) {
    if (!`${what}/`.startsWith(`${name}/`)) continue
    const [latest, ref] = [latestState(states, Date.now()), await backupRef(client, name, signal)]
    const restored = states.find(({ root }) => root.equals(ref?.root))
    if (restored !== undefined)
      await warnIfIncomplete(context, { name, title: restored.name, root: restored.root }, ref)
    if (latest === undefined || !isBehind(restored, latest)) continue
    const newer = operand(latest.name + what.slice(name.length))
    reporter.warn(
      `restored ${safe(restored.name)}, but ${safe(name)} has a newer state, ${safe(latest.name)}.\n` +
        `  To restore that one, run: cairn restore --target PATH ${newer}`
    )
  }
}

/** The run of another state may have reported the same title. */
async function warnOfSharedLabel(
  context: Context,
  name: string,
  { name: title }: BackupState
): Promise<void> {
  const states = await statesToRead(await context.client(), name, context.signal)
  const others = states.filter((other) => other.name !== title && labelOfTitle(other.name) === title)
  if (others.length === 0) return
  context.reporter.warn(
    `restored ${safe(title)}, but another machine or an unfinished rewrite has saved other content with ` +
      `that time: ${safe(others.map((other) => other.name).join(', '))}`
  )
}

/** A backup without a quorum saves its state, and leaves the name at the previous one. */
function isBehind(named: BackupState | undefined, latest: BackupState): named is BackupState {
  return named !== undefined && named.atMs < latest.atMs
}

/** `NAME[/PATH]` with the latest state in place of the name, if that is newer than the state with `root`. */
export async function newerStateOf(
  context: Context,
  what: string,
  root: BackupState['root']
): Promise<string | undefined> {
  for (const [name, states] of await allBackups(await context.client(), context.signal)) {
    if (!`${what}/`.startsWith(`${name}/`)) continue
    const [latest, named] = [latestState(states, Date.now()), states.find((one) => one.root.equals(root))]
    if (latest !== undefined && isBehind(named, latest)) return latest.name + what.slice(name.length)
  }
  return undefined
}

async function warnIfIncomplete(
  context: Context,
  { name, title, root }: { name: string; title: string; root: BackupState['root'] },
  ref: Ref | undefined
): Promise<void> {
  const { count = 0, paths = [] } = (await descriptionOf(context, name, root))?.unread ?? {}
  if (count === 0 && !isListedIncomplete(root, ref?.metadata)) return
  const text =
    count === 0
      ? `the backup ${safe(title)} is incomplete: some entries could not be read`
      : incompleteText(title, { count, paths })
  context.reporter.warn(
    `restored, but ${text}.\n  Those entries are in an older version, or are missing. ` +
      `To list the versions of one, run: cairn backup versions ${operand(`${name}/PATH`)}`
  )
}
