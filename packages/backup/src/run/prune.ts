/**
 * Removal of expired backup states. Each is reported, none happens while the dates are in doubt, and a state
 * that lacks copies never displaces the newest one that has them.
 */

import type { RefReceiptInfo } from '@cairn/client'
import { counted, durationText, operand, safe } from '@cairn/core'
import type { Context } from '../api/context.ts'
import type { RetentionRules } from '../api/options.ts'
import { shrunkText } from '../policy/messages.ts'
import {
  applyRetention,
  type DatedState,
  dependsOnDates,
  isMisdated,
  shrunkFrom
} from '../policy/retention.ts'
import { copiesOf, uncountedNodes } from '../states/copies.ts'
import { isLocked } from '../states/locks.ts'
import { ownLocks } from '../states/own-locks.ts'
import { rivalBackup, rivalPauseText } from '../states/rivals.ts'
import {
  type BackupState,
  countedAs,
  latestState,
  originalOf,
  removeState,
  statesUnderRetention,
  withFileBytes
} from '../states/states.ts'
import { aheadText, unconfirmedClockText } from './clock.ts'

export interface Pruning {
  name: string
  /** The states before this run, newest first. */
  states: readonly BackupState[]
  /** The state that this run adds, with the bytes of its files. */
  added: (DatedState & { name: string }) | undefined
  /** Set if the state of this run lacks copies. */
  shortage?: Shortage | undefined
  /** The receipts for the update of the name, which carry the clocks of the nodes. */
  receipts: readonly RefReceiptInfo[]
  retention: RetentionRules | undefined
  timeZone: string | undefined
  gapMs: number | undefined
  allowShrink: boolean
}

interface Shortage {
  root: BackupState['root']
  /** The fewest copies that any of its blocks has. */
  replicas: number
  /** The latest earlier root that this run has found with all its copies. */
  completeRoot: string | undefined
}

/** @param pruned receives the title of each removed state, also if a later removal fails */
export async function prune(context: Context, pruning: Pruning, pruned: string[]): Promise<void> {
  const expired = await withoutSafest(context, pruning, await expiredStates(context, pruning))
  const locked = await removeUnlocked(context, expired, { retention: pruning.retention ?? {}, pruned })
  if (locked > 0)
    context.reporter.info(`Keeping ${counted(locked, 'expired state')} that friends have locked.`)
}

/** Returns the number of states that stay, because they are locked. */
export async function removeUnlocked(
  context: Context,
  expired: readonly BackupState[],
  { retention, pruned }: { retention: RetentionRules; pruned: string[] }
): Promise<number> {
  if (expired.length === 0) return 0
  const client = await context.client()
  const locks = await ownLocks(client, context.signal)
  const unlocked = expired.filter((state) => !isLocked(state, locks))
  for (const { root, name: title } of unlocked) {
    if (!(await removeState(client, { root, name: title }))) continue
    pruned.push(title)
    context.reporter.emit({ type: 'pruned', title, root, retention })
  }
  return expired.length - unlocked.length
}

/**
 * Removes the latest state if it repeats an earlier one, so that unchanged runs do not accumulate states.
 * @param states those before a run that has saved the same content again, newest first
 */
export async function pruneRepetition(context: Context, states: readonly BackupState[]): Promise<string[]> {
  const latest = latestState(states, Date.now())
  if (latest === undefined || originalOf(latest, states) === latest) return []
  const { root, name: title } = latest
  if (!(await removeState(await context.client(), latest))) return []
  context.reporter.emit({ type: 'pruned', title, root })
  return [title]
}

/** Leaves out the newest of the states with the most copies, or all states if it cannot be found. */
export async function withoutSafest(
  context: Context,
  { states, shortage }: Pruning,
  expired: readonly BackupState[]
): Promise<readonly BackupState[]> {
  if (shortage === undefined || expired.length === 0) return expired
  const earlier = states.filter(({ root }) => !root.equals(shortage.root))
  const safest =
    earlier.find(({ root }) => `${root}` === shortage.completeRoot) ??
    (await findSafest(context, earlier, shortage))
  if (safest === undefined) return []
  const held = expired.find(({ name }) => name === safest.name)
  if (held !== undefined)
    context.reporter.warn(`${safe(held.name)} has expired, but stays until a newer state has as many copies`)
  return expired.filter((state) => state !== held)
}

/**
 * Counts the copies of the earlier states. The result has no name if none has more than the new state, and is
 * undefined if they cannot be counted.
 */
async function findSafest(
  context: Context,
  states: readonly BackupState[],
  shortage: Shortage
): Promise<{ name?: string } | undefined> {
  const { reporter } = context
  const offline = await uncountedNodes(context)
  if (offline.length > 0) {
    reporter.warn(
      'no old states were removed: the latest state lacks copies, and those of the old ones cannot be ' +
        `counted while nodes are offline: ${safe(offline.join(', '))}.\n` +
        '  A later run removes them. If a node is lost for good, run: cairn forget NODE'
    )
    return undefined
  }
  const peers = await (await context.client()).peers()
  const storing = peers.filter(({ state, capacity }) => state !== 'left' && capacity > 0)
  let safest: { name?: string; replicas: number } = shortage
  for (const { root, name } of states) {
    if (safest.replicas >= storing.length) break // no state can have more copies
    const count = await copiesOf(context, root)
    if (count === undefined) {
      reporter.warn(
        `no old states were removed: the latest state lacks copies, and those of ${safe(name)} cannot be ` +
          'counted while its nodes are asleep.\n  A later run removes them.'
      )
      return undefined
    }
    if (count.copies > safest.replicas) safest = { name, replicas: count.copies }
    if (safest.replicas >= count.wanted) break
  }
  return safest
}

/** Warns of whatever prevents a removal. */
export async function expiredStates(context: Context, pruning: Pruning): Promise<BackupState[]> {
  const { reporter } = context
  const { name, added, retention, timeZone, allowShrink } = pruning
  const dateProblem = implausibleDate(pruning, Date.now())
  if (dateProblem !== undefined) {
    reporter.warn(`no old states were removed: ${dateProblem}`)
    return []
  }
  const own = await statesUnderRetention(context, name, pruning.states)
  if (own.length < pruning.states.length)
    reporter.info(plainStatesText(name, pruning.states.length - own.length))
  const earlier = await withFileBytes(context, own)
  // A state that counts as another displaces none, and expires with that one.
  const distinct = earlier.filter((state) => countedAs(state, earlier) === state)
  const states = added === undefined ? distinct : [added, ...distinct]
  const larger = allowShrink ? undefined : shrunkFrom(states)
  if (larger !== undefined) reporter.warn(shrunkText(states[0]?.bytes ?? 0, larger))
  if (retention === undefined) {
    reporter.warn(
      `no old states were removed: ${safe(name)} has ${counted(states.length, 'state')}, and its ` +
        'retention is not known.\n  Set it once, for example with --keep-last 100; later backups remember it.'
    )
    return []
  }
  const { expired, held } = applyRetention(states, { ...retention, timeZone, allowShrink })
  const doubt =
    expired.length > 0 && dependsOnDates(retention) ? await unconfirmedClockText(context) : undefined
  if (doubt !== undefined) {
    reporter.warn(`no old states were removed: ${doubt}`)
    return []
  }
  const rival = expired.length === 0 ? undefined : await rivalBackup(context, name, own)
  if (rival !== undefined) {
    reporter.warn(rivalPauseText(rival))
    return []
  }
  if (held.length > 0) reporter.info(`Keeping ${counted(held.length, 'extra state')} until then.`)
  return earlier.filter((state) => expired.includes(countedAs(state, earlier)))
}

export const plainStatesText = (name: string, count: number): string =>
  `Keeping ${counted(count, 'state')} with an unencrypted title: another person may have a backup named ` +
  `${safe(name)}.\n  To remove a state: cairn rm TITLE`

function implausibleDate({ name, states, gapMs, receipts }: Pruning, nowMs: number): string | undefined {
  const clocks = receipts.map(({ timeMs }) => timeMs).sort((a, b) => a - b)
  const ahead = aheadText(clocks[clocks.length >> 1] ?? nowMs)
  if (ahead !== undefined) return ahead
  if (isMisdated(nowMs, nowMs)) return `this machine's clock shows ${minuteText(nowMs)}.\n  Correct it.`
  return misdatedText(name, states, nowMs) ?? (gapMs === undefined ? undefined : gapText(name, gapMs))
}

export const gapText = (name: string, gapMs: number): string =>
  `two consecutive runs of ${safe(name)} are ${durationText(gapMs)} apart.\n${pausedText(name)}`

const pausedText = (name: string): string =>
  `  Retention is paused. If the clock is right, run: cairn backup redate ${operand(name)}`

export const minuteText = (ms: number): string => new Date(ms).toISOString().slice(0, 16).replace('T', ' ')

/** Undefined if every state has a plausible date. */
export function misdatedText(
  name: string,
  states: readonly BackupState[],
  nowMs: number
): string | undefined {
  const [first, ...others] = states.filter(({ atMs }) => isMisdated(atMs, nowMs))
  if (first === undefined) return undefined
  const subject = others.length === 0 ? 'has' : `and ${others.length} more have`
  return (
    `${safe(first.name)} ${subject} an implausible date; the clock shows ${minuteText(nowMs)} UTC.\n` +
    pausedText(name)
  )
}
