/** The sentences about the user's backups: where their latest states are, and how their schedules run. */
import { counted, fromRefName, sized } from '@cairn/core'
import {
  capitalized,
  goneMachines,
  hasSingleCopies,
  machinesText,
  namesOf,
  nextCopyOf,
  sleepers
} from './machines.ts'
import type { Copies, CountedBackup, ScheduleState, Summary, SummaryInput } from './types.ts'
import { unscheduledFindings } from './unscheduled.ts'
import { backupText, nameList, ONE_COPY, shortName, spelled, timeText } from './wording.ts'

/** The share of the quota from which it is nearly full, as for the alert. */
const NEARLY_FULL = 0.9
const ATTENTION = 'A backup needs attention'

/** One finding for each backup, or one for all if the same holds for each. */
export function copyFindings(input: SummaryInput): Summary[] {
  const { backups = [], nowMs } = input
  const [oldest, ...others] = backups.toSorted((a, b) => a.atMs - b.atMs)
  if (oldest === undefined) return []
  const whenOf = ({ atMs }: CountedBackup) => timeText(atMs, nowMs)
  if (others.length === 0) return [copyFinding(input, oldest, `your backup of ${whenOf(oldest)}`)]
  const all = `each of your ${spelled(backups.length, 'backup')}`
  const [first, ...rest] = backups.map((backup) => copyFinding(input, backup, all)) as [Summary, ...Summary[]]
  if (rest.every(({ text }) => text === first.text))
    return [{ ...first, text: `${first.text} The oldest is of ${whenOf(oldest)}.` }]
  return backups
    .toSorted((a, b) => (a.copies?.elsewhere ?? 0) - (b.copies?.elsewhere ?? 0))
    .map((backup) => copyFinding(input, backup, `your ${backupText(backup.name)} of ${whenOf(backup)}`))
}

function copyFinding(input: SummaryInput, backup: CountedBackup, subject: string): Summary {
  const { copies, replicas } = backup
  const it = capitalized(subject)
  if (copies === undefined) {
    const text = `${it} was saved, but its copies have not been counted yet.`
    return { tone: 'unknown', title: 'Checking your backup', text }
  }
  if (copies.total === 0) return missing(input, subject)
  if (copies.isAsleep) {
    const asleep = nameList(namesOf(sleepers(input)), 'or') || 'one of them'
    const text = `Parts of ${subject} are only on machines that are off. A restore has to wait for ${asleep}.`
    return { tone: 'busy', title: 'Waiting for other machines', text }
  }
  const isComplete = copies.total >= replicas
  const next = isComplete || copies.isBound ? undefined : nextCopyOf(input, copies.total)
  const advice = next?.action && { action: next.action }
  const more = next === undefined ? '' : ` ${next.text}`
  if (copies.elsewhere > 0) {
    const text = `${it} is on ${whereText(input, backup, copies)}.${more}`
    const tone = advice ? 'warn' : isComplete ? 'calm' : 'busy'
    if (replicas === 1) return { tone, title: ONE_COPY, text }
    const isAllSafe = isComplete && input.status.verdict === 'healthy' && !hasSingleCopies(input)
    return { tone, title: isAllSafe ? 'Everything is safe' : 'Your backup is safe', text, ...advice }
  }
  const text = `${it} would not survive the loss of ${sourceText(input, backup)}`
  if (isComplete) return { tone: 'warn', title: ONE_COPY, text: `${text}: it is set to have one copy.` }
  const title = 'Your backup is not safe yet'
  if (advice) return { tone: 'bad', title, text: `${text}.${more}`, ...advice }
  return { tone: 'warn', title, text: `${text} yet.${more}` }
}

/** What is known of the weakest backup while no other machine is reachable. Undefined if nothing is. */
export function isolatedCopies(input: SummaryInput): { text: string; isOnlyHere: boolean } | undefined {
  const { backups = [], nowMs } = input
  const elsewhere = ({ copies }: CountedBackup) => copies?.elsewhere ?? -1
  const [weakest] = backups.toSorted((a, b) => elsewhere(a) - elsewhere(b) || a.atMs - b.atMs)
  if (weakest?.copies === undefined || weakest.copies.total === 0) return undefined
  const { name, atMs, copies } = weakest
  const it = `Your ${backupText(backups.length > 1 ? name : undefined)} of ${timeText(atMs, nowMs)}`
  if (copies.elsewhere > 0)
    return { text: `${it} is on ${whereText(input, weakest, copies)}, as last seen.`, isOnlyHere: false }
  if (copies.isAsleep) return undefined
  const earlier = 'Earlier backups that were copied stay on the machines that are off.'
  return { text: `${it} is not known to be on another machine yet. ${earlier}`, isOnlyHere: true }
}

function missing(input: SummaryInput, subject: string): Summary {
  const gone = nameList(namesOf(goneMachines(input)), 'and')
  const text = gone === '' ? 'Run the backup again.' : `Run the backup again, or have ${gone} switched on.`
  return {
    tone: 'bad',
    title: 'Your backup is damaged',
    text: `Parts of ${subject} are on no machine that is online or asleep.`,
    action: { text, subject: 'backups' }
  }
}

function sourceText({ status, peers }: SummaryInput, { source }: CountedBackup): string {
  return source === status.id
    ? 'this machine'
    : shortName(namesOf(peers.filter(({ id }) => id === source)).join())
}

function whereText(input: SummaryInput, backup: CountedBackup, { elsewhere, isBound }: Copies): string {
  const atLeast = isBound ? 'at least ' : ''
  if (backup.source === undefined) return atLeast + machinesText(elsewhere)
  if (backup.source === input.status.id) return atLeast + machinesText(elsewhere, 'other ')
  return `${atLeast}${machinesText(elsewhere)} besides ${sourceText(input, backup)}`
}

/** What keeps the user's latest changes from being saved. */
export function runFindings(input: SummaryInput): Summary[] {
  const { backups = [] } = input
  return [
    ...quotaFindings(input),
    ...scheduleFindings(input),
    ...backups.filter(({ unread }) => unread > 0).map(incomplete),
    ...unscheduledFindings(input)
  ]
}

function scheduleFindings(input: SummaryInput): Summary[] {
  if (input.hasDamagedSchedule) {
    const action = { text: 'See the details, and schedule it again.', subject: 'details' } as const
    return [{ tone: 'bad', title: ATTENTION, text: 'A schedule cannot be read, so it may not run.', action }]
  }
  if (input.schedules === undefined) {
    const text = 'It is not known whether the scheduled ones have run. The details say why.'
    return [{ tone: 'unknown', title: 'Your backups could not be checked', text }]
  }
  return input.schedules.flatMap((schedule) => scheduleFinding(input, schedule) ?? [])
}

function incomplete({ name, unread }: CountedBackup): Summary {
  return {
    tone: 'bad',
    title: ATTENTION,
    text: `Your ${backupText(name)} lacks ${counted(unread, 'entry', 'entries')} that could not be read.`,
    action: { text: 'Make them readable, or exclude them.', subject: 'backups' }
  }
}

function quotaFindings({ status, schedules = [], backups = [], isEmpty }: SummaryInput): Summary[] {
  const { bytes = 0, usedBytes = 0 } = status.quota ?? {}
  const isUsed = usedBytes > 0 && (isEmpty !== true || backups.length > 0)
  if (!isUsed || usedBytes < NEARLY_FULL * bytes) return []
  const use = `${sized(usedBytes)} of ${sized(bytes)} are used`
  const action = { text: 'Remove old states or files, or offer more space.', subject: 'backups' } as const
  if (usedBytes >= bytes)
    return [{ tone: 'bad', title: 'Your space is full', text: `Nothing new can be saved: ${use}.`, action }]
  const title = 'Your space is nearly full'
  if (schedules.some(({ failures, isPaused }) => failures > 0 && !isPaused))
    return [{ tone: 'bad', title, text: `A backup has failed, perhaps for lack of space: ${use}.`, action }]
  return [{ tone: 'warn', title, text: `${use}.`, action }]
}

function scheduleFinding(input: SummaryInput, schedule: ScheduleState): Summary | undefined {
  const { successMs, failures, isOverdue, isRunning, isPaused } = schedule
  const name = fromRefName(schedule.name)
  const backup = backupText(name)
  const latest = input.backups?.find((one) => one.name === name)
  const since = successMs === undefined ? '' : ` Last success: ${timeText(successMs, input.nowMs)}.`
  const bad = (text: string, action: string): Summary => {
    return { tone: 'bad', title: ATTENTION, text, action: { text: action, subject: 'backups' } }
  }
  if (schedule.hasFailedTestRestore)
    return bad(`A test restore of your ${backup} has failed.`, 'See why, and run the backup again.')
  if (isPaused) {
    const text = `Your ${backup} is paused, so your changes are not saved.${since}`
    const action = { text: 'Resume it when you can.', subject: 'backups' } as const
    return { tone: 'warn', title: 'A backup is paused', text, action }
  }
  // A failing backup is retried within minutes, and those attempts must not clear the warning.
  if (failures > 0) return bad(`Your ${backup} has failed.${since}`, 'See why, and run it again.')
  if (isRunning && (isOverdue || successMs === undefined))
    return {
      tone: 'busy',
      title: 'Backing up',
      text: `Your ${backup} is running, and is not complete yet.${since}`
    }
  if (isOverdue && latest?.copies?.elsewhere === 0 && latest.replicas > 1) {
    const asleep = nameList(namesOf(sleepers(input)), 'or')
    const when = asleep === '' ? 'until it is copied' : `while ${asleep} is online`
    const action = nextCopyOf(input, 1).action ?? {
      text: `Leave this machine on ${when}.`,
      subject: 'machines'
    }
    const text = `Your ${backup} has not reached another machine.${since}`
    return { tone: 'bad', title: ATTENTION, text, action }
  }
  if (isOverdue) return bad(`Your ${backup} is overdue.${since}`, 'Leave this machine on until it has run.')
  if (successMs !== undefined || latest !== undefined) return undefined
  return { tone: 'busy', title: 'Waiting for the first backup', text: `Your ${backup} is not saved yet.` }
}
