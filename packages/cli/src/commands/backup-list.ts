/** `cairn backup ls|versions|find|diff`: the commands that read stored states. */
import { createBackups, hiddenText, type Skipped, savedMsOf, settingsText } from '@cairn/backup'
import { scheduleText } from '../output/backup-texts.ts'
import { printChanges } from '../output/changes.ts'
import { EXIT } from '../output/failure.ts'
import { duration, plural, quoted, safe, size } from '../output/format.ts'
import type { Session } from '../session/session.ts'
import { reportRemovedStates } from './backup-locks.ts'

const ago = (ms: number): string => `${duration(Math.max(0, Date.now() - ms))} ago`

const resultOf = ({
  lost,
  incomplete,
  removed
}: {
  lost: boolean
  incomplete: boolean
  removed?: boolean
}) => {
  if (removed === true) return 'REMOVED'
  return lost ? 'DATA LOST' : incomplete ? 'INCOMPLETE' : undefined
}

function printDetails(
  { out }: Session,
  name: string,
  { warnings, skipped }: { warnings: string[]; skipped: Skipped | undefined }
): void {
  for (const warning of warnings) out.warn(warning)
  if (skipped !== undefined && skipped.hidden.count > 0) out.info(hiddenText(name, skipped.hidden))
}

export async function printBackups(session: Session): Promise<void> {
  const { out } = session
  const backups = await createBackups(session).list()
  await out.list(
    backups,
    ['NAME', '>STATES', '>SIZE', '>LAST SUCCESS', 'SCHEDULE'],
    ({ schedule, ...one }) => [
      safe(one.name),
      `${one.states}`,
      one.bytes === undefined ? '-' : size(one.bytes),
      one.lastSuccessMs === undefined
        ? 'never'
        : [resultOf(one), ago(one.lastSuccessMs)].filter(Boolean).join(', '),
      schedule === undefined
        ? '-'
        : [scheduleText(schedule), schedule.paused && 'PAUSED', schedule.overdue && 'OVERDUE']
            .filter(Boolean)
            .join(', ')
    ]
  )
  for (const { name, schedule, ...details } of backups) {
    if (schedule?.error !== undefined) out.warn(`${safe(name)}: ${safe(schedule.error)}`)
    if (schedule?.sampleError !== undefined)
      out.warn(`${safe(name)}: a test restore has failed: ${safe(schedule.sampleError)}`)
    printDetails(session, name, details)
  }
  const removed = await reportRemovedStates(session)
  if (backups.length + removed === 0) out.info('No backups yet. Create one: cairn backup PATH --name NAME')
}

export async function printStates(session: Session, name: string): Promise<number> {
  const { out } = session
  const { rows, details, isBegun, review } = await createBackups(session).history(name)
  const titles = ['STATE', '>SINCE', '>SIZE', ...(rows.some(resultOf) ? ['RESULT'] : [])]
  await out.list(rows, titles, (state) => {
    const cells = [safe(state.name), ago(savedMsOf(state)), size(state.bytes), resultOf(state) ?? '-']
    return cells.slice(0, titles.length)
  })
  await reportRemovedStates(session, (one) => one === name)
  if (details === undefined) {
    if (rows.length > 0) return EXIT.ok
    if (isBegun === true)
      out.info(`${safe(name)} has no state yet; cairn backup ls shows its schedule and last error`)
    else out.info(`there is no backup of ${safe(name)}: cairn backup PATH --name ${quoted(name)}`)
    return EXIT.notFound
  }
  printDetails(session, name, details)
  const { locked, example } = await review()
  if (settingsText(details.settings) !== '') out.info(`Settings: ${settingsText(details.settings)}`)
  if (locked[0] !== undefined)
    out.info(`Locked against theft: ${plural(locked.length, 'state')}, up to ${safe(locked[0].name)}.`)
  const states = plural(rows.filter((row) => !('removed' in row)).length, 'state')
  out.info(`${states}. Restore a file: cairn get ${quoted(`${example.name}/FILE`)}`)
  return EXIT.ok
}

export async function printVersions(session: Session, typed: string): Promise<void> {
  await session.out.list(
    await createBackups(session).versions(typed),
    ['VERSION', '>SIZE', '>STATES'],
    (one) => {
      return [safe(one.path), size(one.size), `${one.states}`]
    }
  )
}

export async function printMatches(
  session: Session,
  pattern: string,
  name: string | undefined
): Promise<void> {
  for await (const file of createBackups(session).find(pattern, name))
    session.out.result(file, () => `${size(file.size).padStart(8)}  ${safe(file.path)}`)
}

export function printDifferences(session: Session, first: string, second: string | undefined): Promise<void> {
  return printChanges(session.out, createBackups(session).diff(first, second))
}
