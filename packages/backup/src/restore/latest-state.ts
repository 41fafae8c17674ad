/**
 * Choice of the state that `cairn restore NAME` restores. A backup without a quorum saves its state and
 * leaves the name behind, so the states decide. They are pins, which any machine of their owner can list.
 */
import type { Client, Ref } from '@cairn/client'
import { putFacts } from '@cairn/client/internal'
import { backupReportOf, CairnError, operand, safe } from '@cairn/core'
import type { Context } from '../api/context.ts'
import { undefinedOn } from '../api/errors.ts'
import { isInFuture } from '../policy/retention.ts'
import { lockedStates } from '../states/own-locks.ts'
import { partialNameOf, partialOf } from '../states/partial.ts'
import { backupRef, lastRunOf } from '../states/record.ts'
import {
  allBackups,
  type BackupState,
  isDecrypted,
  latestState,
  parseNameAtState,
  savedMsOf,
  TITLE_RESOLUTION_MS
} from '../states/states.ts'

/** Replaces the name of a backup by the title of its latest state, if the name is behind. */
export async function withLatestState(context: Context, what: string): Promise<string> {
  if (/^\s*https?:/i.test(what) || parseNameAtState(what) !== undefined) return what
  const { reporter, signal } = context
  const client = await context.client()
  const backups = await allBackups(client, signal)
  const name = await backupNameIn(client, what, [...backups.keys()], signal)
  if (name === undefined) return await orLockedState(context, await unlessOnlyPartial(context, what))
  // A pin with a lifetime is a version that a put has replaced.
  const states = (backups.get(name) ?? []).filter(({ lifetimeMs }) => lifetimeMs === 0)
  const latest = latestState(states, Date.now())
  if (latest === undefined) return what
  const { ref, hasQuorum } = await readName(client, name, signal)
  const isBehind = isBehindState(ref, latest, states)
  if (!hasQuorum) {
    const chosen = isBehind || latest.root.equals(ref?.root) ? latest.name : name
    reporter.warn(
      `restoring ${safe(chosen)}, the latest state that the online nodes know.\n` +
        `  The name ${safe(name)} has no quorum, so an offline node may have a later one.`
    )
  } else if (isBehind)
    reporter.info(`Restoring ${safe(latest.name)}: the name does not point to this latest state.`)
  return isBehind ? latest.name + what.slice(name.length) : what
}

/** A backup that was removed as a whole is restored from its latest locked state. */
async function orLockedState({ reporter, signal, ...context }: Context, what: string): Promise<string> {
  const client = await context.client()
  const locked = await lockedStates(client, signal)
  const name = await backupNameIn(client, what, [...locked.keys()], signal)
  if (name === undefined || (await backupRef(client, name, signal))?.root !== undefined) return what
  const latest = latestState(locked.get(name) ?? [], Date.now())
  if (latest === undefined) return what
  reporter.warn(
    `${safe(name)} was removed. Restoring ${safe(latest.name)}, its latest locked state.\n` +
      `  To keep it after its lock has ended: cairn trash restore ${operand(name)}`
  )
  return latest.name + what.slice(name.length)
}

/** A script that restores a backup must not get a part of it instead. @throws CairnError NOT_FOUND */
async function unlessOnlyPartial({ signal, ...context }: Context, name: string): Promise<string> {
  const client = await context.client()
  if ((await partialOf(client, name, signal)) === undefined) return name
  if ((await backupRef(client, name, signal))?.root !== undefined) return name
  throw new CairnError('NOT_FOUND', `the first run of ${safe(name)} has not finished`, {
    hint: `to restore its files so far: cairn restore --target PATH ${operand(partialNameOf(name))}`
  })
}

/** As in other commands, the longest name that is a prefix wins. */
async function backupNameIn(
  client: Client,
  what: string,
  names: readonly string[],
  signal: AbortSignal
): Promise<string | undefined> {
  const prefixes = names
    .filter((name) => `${what}/`.startsWith(`${name}/`))
    .sort((a, b) => b.length - a.length)
  const [name] = prefixes
  if (name === undefined || name === what) return name
  const resolved = await client.content
    .resolve(what, { signal })
    .catch(undefinedOn('NOT_FOUND', 'TOO_FEW_REPLICAS'))
  const found = resolved?.ref?.name ?? name
  return prefixes.includes(found) ? found : undefined
}

async function readName(
  client: Client,
  name: string,
  signal: AbortSignal
): Promise<{ ref: Ref | undefined; hasQuorum: boolean }> {
  try {
    return { ref: await client.refs.get(name, { latest: true, signal }), hasQuorum: true }
  } catch (error) {
    if (CairnError.is(error, 'NOT_FOUND')) return { ref: undefined, hasQuorum: true }
    if (!CairnError.is(error, 'TOO_FEW_REPLICAS')) throw error
    return { ref: await backupRef(client, name, signal), hasQuorum: false }
  }
}

/** A name is behind if it was written before the latest state was saved. */
function isBehindState(ref: Ref | undefined, latest: BackupState, states: readonly BackupState[]): boolean {
  if (ref?.root === undefined) return true
  if (isDecrypted(ref) && !isDecrypted(latest)) return false // another person's backup
  if (latest.root.equals(ref.root)) return false
  const isState = states.some(({ root }) => root.equals(ref.root))
  const reportMs = backupReportOf(ref)?.atMs
  // Titles increase whatever the clocks of the machines say, so two states are compared by them.
  if (isState && reportMs !== undefined) return precedes(reportMs, latest.atMs + TITLE_RESOLUTION_MS)
  const writtenMs = reportMs ?? putFacts(ref)?.putMs
  if (writtenMs !== undefined) return precedes(writtenMs, savedMsOf(latest))
  return isState && followsRollback(latest, ref)
}

/**
 * For a name that a user or a recovery has set back, whether a later run has saved this state. A rollback
 * keeps the report of the run that it undoes. Only a run without a quorum saves a state by an upload.
 */
function followsRollback(state: BackupState, ref: Ref): boolean {
  const undone = lastRunOf(ref)
  const isUpload = state.upload !== ''
  if (undone === undefined) return isUpload
  const mayBeLater = isUpload || `${state.root}` !== undone.root
  return mayBeLater && precedes(undone.atMs, savedMsOf(state))
}

/** A time in the future comes from a wrong clock, and must not hide later states. */
const precedes = (writtenMs: number, savedMs: number): boolean =>
  writtenMs < savedMs || isInFuture(writtenMs, Date.now())
