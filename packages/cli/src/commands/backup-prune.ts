/**
 * Removal of expired backup states. Each is reported, none happens while the dates are in doubt, and a state
 * that lacks copies never displaces the newest one that has them.
 */
import type { RefReceiptInfo } from '@cairn/client'
import { backupReportOf, CairnError } from '@cairn/core'
import type { Command } from 'commander'
import { settingsText } from '../local/backup-settings.ts'
import {
  applyRetention,
  type DatedState,
  isMisdated,
  type RetentionRules,
  shrunkFrom
} from '../local/retention.ts'
import { prunedText, shrunkText } from '../output/backups.ts'
import { duration, operand, plural, safe } from '../output/format.ts'
import { confirm } from '../session/confirm.ts'
import { readSecret } from '../session/secret.ts'
import type { Session } from '../session/session.ts'
import { backupRef, readBackupRecord, skippedOf, withBackupRecord } from '../trees/backup-record.ts'
import {
  type BackupState,
  latestState,
  originalOf,
  removeState,
  statesOf,
  statesUnderRetention,
  titleAt,
  withFileBytes
} from '../trees/backup-states.ts'
import { rivalBackup, rivalPauseText } from '../trees/rival-backups.ts'

const DAY_MS = 86_400_000
/** A clock this far ahead of the nodes' is wrong. A wrong time zone stays below it. */
const AHEAD_OF_NODES_MAX_MS = DAY_MS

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

export async function prune(session: Session, pruning: Pruning): Promise<void> {
  const { retention = {} } = pruning
  const client = await session.client()
  const expired = await expiredStates(session, pruning)
  for (const { root, name: title } of await withoutSafest(session, pruning, expired)) {
    if (!(await removeState(client, { root, name: title }))) continue
    const rules = settingsText({ retention })
    session.out.result({ pruned: title, root, retention }, () => prunedText(title, rules))
  }
}

/**
 * Removes the latest state if it repeats an earlier one, so that unchanged runs do not accumulate states.
 * @param states those before a run that has saved the same content again, newest first
 */
export async function pruneRepetition(session: Session, states: readonly BackupState[]): Promise<void> {
  const latest = latestState(states, Date.now())
  if (latest === undefined || originalOf(latest, states) === latest) return
  const { root, name: title } = latest
  const isRemoved = await removeState(await session.client(), latest)
  if (isRemoved && session.out.json) session.out.result({ pruned: title, root }, () => '')
}

/** Leaves out the newest of the states with the most copies, or all states if it cannot be found. */
async function withoutSafest(
  session: Session,
  { states, shortage }: Pruning,
  expired: readonly BackupState[]
): Promise<readonly BackupState[]> {
  if (shortage === undefined || expired.length === 0) return expired
  const earlier = states.filter(({ root }) => !root.equals(shortage.root))
  const safest =
    earlier.find(({ root }) => `${root}` === shortage.completeRoot) ??
    (await findSafest(session, earlier, shortage))
  if (safest === undefined) return []
  const held = expired.find(({ name }) => name === safest.name)
  if (held !== undefined)
    session.out.warn(`${safe(held.name)} has expired, but stays until a newer state has as many copies`)
  return expired.filter((state) => state !== held)
}

/**
 * Counts the copies of the earlier states. The result has no name if none has more than the new state, and is
 * undefined if they cannot be counted. A node that has announced a limit is asleep or gone, and so no
 * obstacle.
 */
async function findSafest(
  session: Session,
  states: readonly BackupState[],
  shortage: Shortage
): Promise<{ name?: string } | undefined> {
  const { out, signal } = session
  const client = await session.client()
  const peers = await client.peers()
  const offline = peers
    .filter(
      ({ state, maxOfflineMs }) => state === 'suspect' || (state === 'dead' && maxOfflineMs === undefined)
    )
    .map(({ name }) => name)
  const storing = peers.filter(({ state, capacity }) => state !== 'left' && capacity > 0)
  if (offline.length > 0) {
    out.warn(
      'no old states were removed: the new state lacks copies, and those of the old ones cannot be counted ' +
        `while nodes are offline: ${safe(offline.join(', '))}.\n` +
        '  A later run removes them. If a node is lost for good, run: cairn forget NODE'
    )
    return undefined
  }
  let safest: { name?: string; replicas: number } = shortage
  for (const { root, name } of states) {
    if (safest.replicas >= storing.length) break // no state can have more copies
    const { byCopies, wanted } = await client.status(root, { signal })
    const replicas = byCopies.findIndex((blocks) => blocks > 0)
    if (replicas > safest.replicas) safest = { name, replicas }
    if (safest.replicas >= wanted) break
  }
  return safest
}

/** Warns of whatever prevents a removal. */
export async function expiredStates(session: Session, pruning: Pruning): Promise<BackupState[]> {
  const { out } = session
  const { name, added, retention, timeZone, allowShrink } = pruning
  const dateProblem = implausibleDate(pruning, Date.now())
  if (dateProblem !== undefined) {
    out.warn(`no old states were removed: ${dateProblem}`)
    return []
  }
  const own = await statesUnderRetention(session, name, pruning.states)
  if (own.length < pruning.states.length) out.info(plainStatesText(name, pruning.states.length - own.length))
  const earlier = await withFileBytes(session, own)
  // A repeated state displaces no other, and expires with its original.
  const originals = earlier.filter((state) => originalOf(state, earlier) === state)
  const states = added === undefined ? originals : [added, ...originals]
  const larger = allowShrink ? undefined : shrunkFrom(states)
  if (larger !== undefined) out.warn(shrunkText(states[0]?.bytes ?? 0, larger))
  if (retention === undefined) {
    out.warn(
      `no old states were removed: ${safe(name)} has ${plural(states.length, 'state')}, and its ` +
        'retention is not known.\n  Set it once, for example with --keep-last 100; later backups remember it.'
    )
    return []
  }
  const { expired, held } = applyRetention(states, { ...retention, timeZone, allowShrink })
  const rival = expired.length === 0 ? undefined : await rivalBackup(session, name, own)
  if (rival !== undefined) {
    out.warn(rivalPauseText(rival))
    return []
  }
  if (held.length > 0) out.info(`Keeping ${plural(held.length, 'extra state')} until then.`)
  return earlier.filter((state) => expired.includes(originalOf(state, earlier)))
}

export const plainStatesText = (name: string, count: number): string =>
  `Keeping ${plural(count, 'state')} with an unencrypted title: another person may have a backup named ` +
  `${safe(name)}.\n  To remove a state: cairn rm TITLE`

function implausibleDate({ name, states, gapMs, receipts }: Pruning, nowMs: number): string | undefined {
  const clocks = receipts.map(({ timeMs }) => timeMs).sort((a, b) => a - b)
  const aheadMs = nowMs - (clocks[clocks.length >> 1] ?? nowMs)
  if (aheadMs > AHEAD_OF_NODES_MAX_MS) {
    return `this machine's clock is ${duration(aheadMs)} ahead of the nodes'.\n  Correct the wrong clock.`
  }
  if (isMisdated(nowMs, nowMs)) return `this machine's clock shows ${minuteText(nowMs)}.\n  Correct it.`
  return misdatedText(name, states, nowMs) ?? (gapMs === undefined ? undefined : gapText(name, gapMs))
}

export const gapText = (name: string, gapMs: number): string =>
  `two consecutive runs of ${safe(name)} are ${duration(gapMs)} apart.\n${pausedText(name)}`

const pausedText = (name: string): string =>
  `  Retention is paused. If the clock is right, run: cairn backup redate ${operand(name)}`

const minuteText = (ms: number): string => new Date(ms).toISOString().slice(0, 16).replace('T', ' ')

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

/** Gives each misdated state the time at which a node stored it, or else the present, and accepts a gap. */
export async function redate(session: Session, name: string, command: Command): Promise<void> {
  const { out, signal } = session
  const client = await session.client()
  const states = await statesOf(client, name, signal)
  if (states.length === 0) {
    throw new CairnError('NOT_FOUND', `there is no backup of ${name}`, { hint: 'cairn backup ls' })
  }
  const nowMs = Date.now()
  if (isMisdated(nowMs, nowMs)) {
    throw new CairnError('BAD_REQUEST', `this machine's clock shows ${minuteText(nowMs)}`, {
      hint: 'correct it first'
    })
  }
  const misdated = states.filter(({ atMs }) => isMisdated(atMs, nowMs))
  if (misdated.length === 0) out.info(`Every state of ${safe(name)} has a plausible date.`)
  const cost = `${plural(misdated.length, 'state')} will be redated, assuming it is ${minuteText(nowMs)} UTC.`
  if (misdated.length > 0 && command.opts().yes !== true) await confirm(session, cost)
  const titles = new Set(states.map((state) => state.name))
  for (const { name: previous, root, replicas, createdMs, hiddenAs } of misdated) {
    let atMs = isMisdated(createdMs, nowMs) ? nowMs : createdMs
    while (titles.has(titleAt(name, atMs))) atMs -= 1_000
    const title = titleAt(name, atMs)
    titles.add(title)
    await client.pins.add(root, { name: title, hide: hiddenAs !== undefined, replicas, signal })
    await removeState(client, { root, name: previous })
    out.result({ title, previous, root }, () => `${safe(previous)} is now ${safe(title)}`)
  }
  await acceptGap(session, name)
}

async function acceptGap({ home, out, signal, ...session }: Session, name: string): Promise<void> {
  const [client, secret] = [await session.client(), await readSecret(home)]
  const ref = await backupRef(client, name, signal)
  const record = await readBackupRecord(ref?.metadata, secret)
  if (ref?.root === undefined || record.settings.gapMs === undefined) return
  const { root, metadata: previous, sequence: ifSequence } = ref
  const none = { count: 0, paths: [] }
  const run = {
    changes: { gapMs: undefined },
    skipped: skippedOf(ref, record) ?? { unread: none, hidden: none },
    sources: record.sources,
    ...(backupReportOf(ref) ?? { atMs: Date.now(), allowShrink: false })
  }
  const encrypt = await client.isEncrypted(root, { signal })
  const metadata = await withBackupRecord(previous, { previous, root, encrypt, secret, run })
  await client.refs.set(name, root, { metadata, hide: ref.hiddenAs !== undefined, ifSequence, signal })
  out.info('Retention resumes with the next backup.')
}
