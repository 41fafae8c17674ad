/** The requirements of the benchmark, each judged from the measurements of one network under one rule. */
import { median } from '../statistics.ts'
import { DAYS_PER_WEEK, HOURS_PER_DAY, HOURS_PER_WEEK, quietWeeks } from './calendar.ts'
import type { DailyWork } from './daily-work.ts'
import { COPIES, usageText } from './disks.ts'
import { type Cost, sum } from './meter.ts'
import { STATES_RETAINED } from './person.ts'
import type { Year } from './play.ts'

const TRAFFIC_FACTOR_MAX = 1.5
const COPIES_MAX = 3.3
/** Space counts as needed somewhat before a node reaches its headroom. */
const SPACE_NEEDED_ABOVE = 0.8
const REPAIR_FACTOR_MAX = 1.5
const GROWTH_MAX = 2
/** The tenth backup and the last are each represented by the median of a week. */
const TENTH = 9

export interface Finding {
  readonly text: string
  /** Undefined if the row has no requirement. */
  readonly holds?: boolean
}

export interface Row<T> {
  readonly title: string
  readonly required: string
  /** Undefined if the run was too short. */
  judge(measured: T): Finding | undefined
}

const megabytes = (bytes: number): string => `${(bytes / 1e6).toFixed(1)} MB`

export function judgeTraffic(year: Pick<Year, 'story' | 'backups' | 'weekBytes' | 'idleWeekBytes'>) {
  const weeks = quietWeeks(year.story).map((week) => {
    const backups = year.backups.filter(({ hour }) => Math.floor(hour / HOURS_PER_WEEK) === week)
    const copied = COPIES * sum(backups.map(({ changedBytes }) => changedBytes))
    const bytes = year.weekBytes[week]!
    return { week, bytes, copied, factor: (bytes - year.idleWeekBytes) / copied }
  })
  const [worst] = weeks.toSorted((a, b) => b.factor - a.factor)
  if (worst === undefined) return undefined
  const text =
    `${megabytes(worst.bytes)} = ${worst.factor.toFixed(2)} × ${megabytes(worst.copied)} + ` +
    `${megabytes(year.idleWeekBytes)} in week ${worst.week + 1}; ` +
    `the median factor of ${weeks.length} is ${median(weeks.map(({ factor }) => factor)).toFixed(2)}`
  return { text, holds: worst.factor <= TRAFFIC_FACTOR_MAX }
}

function judgeBackups({ backups }: Year): Finding {
  const failed = backups.filter(({ isSaved }) => !isSaved).length
  const short = backups.filter(({ isSaved, exit }) => isSaved && exit !== 0).length
  return { text: `${failed} of ${backups.length}; ${short} others exited with 6`, holds: failed === 0 }
}

export function judgeRetention({ states, story }: Pick<Year, 'states' | 'story'>): Finding {
  const endHour = story.days * HOURS_PER_DAY
  const late = states.filter(
    ({ expiredAt = endHour, removedAt = endHour }) => removedAt - expiredAt >= HOURS_PER_WEEK
  )
  const ages = states.map(({ savedAt, removedAt = endHour }) => (removedAt - savedAt) / HOURS_PER_DAY)
  const oldestDays = Math.round(Math.max(...ages))
  const text = `${late.length} of ${states.length}; the oldest stayed for ${oldestDays} days`
  return { text, holds: late.length === 0 }
}

function judgeCopies({ afterHoliday: usage }: Year): Finding | undefined {
  if (usage === undefined) return undefined
  const isNeeded = usage.fullness.some((share) => share > SPACE_NEEDED_ABOVE)
  return { text: usageText(usage), holds: usage.copies <= COPIES_MAX || !isNeeded }
}

function judgeRepair({ repair }: Year): Finding | undefined {
  if (repair === undefined) return undefined
  const { hours, leastHours, bytes, isComplete } = repair
  const bound = `${leastHours} h allow its ${megabytes(bytes)}`
  const limit = REPAIR_FACTOR_MAX * leastHours
  if (isComplete) return { text: `${hours} h; ${bound}`, holds: hours <= limit }
  return hours < limit ? undefined : { text: `not within ${hours} h; ${bound}`, holds: false }
}

const COUNTS: Readonly<Record<keyof Cost, string>> = {
  filesRead: 'files',
  bytesSent: 'bytes',
  blockReads: 'block reads',
  rowsRead: 'index rows'
}

/**
 * Compares the medians of two samples. A count of zero is taken for one. On most days a mark, a scrub or a
 * peer reads more blocks than the backup meanwhile, so the backup's own reads are the least of a sample.
 */
export function judgeGrowth(before: readonly Cost[], after: readonly Cost[]): Finding {
  const compare = (key: keyof Cost, typical: (values: number[]) => number) => {
    const of = (costs: readonly Cost[]) => Math.round(typical(costs.map((cost) => cost[key])))
    return { from: of(before), to: of(after) }
  }
  const counts = Object.entries(COUNTS).map(([key, unit]) => ({
    unit,
    ...compare(key as keyof Cost, key === 'blockReads' ? (values) => Math.min(...values) : median)
  }))
  const all = compare('blockReads', median)
  const note = before.length > 1 ? `; the median of all block reads is ${all.from} → ${all.to}` : ''
  return {
    text: counts.map(({ unit, from, to }) => `${from} → ${to} ${unit}`).join(', ') + note,
    holds: counts.every(({ from, to }) => to <= GROWTH_MAX * Math.max(1, from))
  }
}

/** @param first the index of the first backup that is compared with the last ones */
function judgeAgeing(costs: readonly Cost[], first: number): Finding | undefined {
  if (costs.length < first + 2 * DAYS_PER_WEEK) return undefined
  return judgeGrowth(costs.slice(first, first + DAYS_PER_WEEK), costs.slice(-DAYS_PER_WEEK))
}

/** The costs of the person who has made the most backups. */
function dailyCosts({ backups }: Year): Cost[] {
  const own = [...Map.groupBy(backups, ({ person }) => person).values()]
  const [most = []] = own.toSorted((a, b) => b.length - a.length)
  return most.map(({ cost }) => cost)
}

/** The first backup of the replacement must read every file. */
function judgeReads({ backups }: Year): Finding {
  const count = backups.filter(({ cost }) => cost.filesRead > 1).length
  return { text: `${count} of ${backups.length}`, holds: count <= 1 }
}

function judgeDailyBackup([small, large]: readonly [DailyWork, DailyWork]): Finding {
  for (const { files, backups } of [small, large]) {
    const failed = backups.find(({ outcome }) => !outcome.isSaved)
    if (failed) return { text: `with ${files} files it exited with ${failed.outcome.exit}`, holds: false }
  }
  const costsOf = ({ backups }: DailyWork) => backups.map(({ cost }) => cost)
  return judgeGrowth(costsOf(small), costsOf(large))
}

export const YEAR_ROWS: readonly Row<Year>[] = [
  {
    title: 'bytes between nodes in the worst quiet week',
    required: `at most ${TRAFFIC_FACTOR_MAX} × the copies of the changes + the idle traffic`,
    judge: judgeTraffic
  },
  { title: 'backups that fail', required: 'none', judge: judgeBackups },
  { title: 'backups that read unchanged files', required: "only the replacement's first", judge: judgeReads },
  {
    title: 'states that stay a week beyond their retention and lock',
    required: 'none',
    judge: judgeRetention
  },
  {
    title: 'copies on disk, a week after the holiday',
    required: `at most ${COPIES_MAX}, if a disk is over ${100 * SPACE_NEEDED_ABOVE} % full`,
    judge: judgeCopies
  },
  {
    title: 'repair of the lost disk, from when it counts as gone',
    required: `within ${REPAIR_FACTOR_MAX} × what links and hours allow`,
    judge: judgeRepair
  },
  {
    title: 'the tenth backup → the last',
    required: `at most ${GROWTH_MAX} ×`,
    judge: (year) => judgeAgeing(dailyCosts(year), TENTH)
  },
  {
    title: 'the first backup that removes a state → the last',
    required: `at most ${GROWTH_MAX} ×`,
    judge: (year) => judgeAgeing(dailyCosts(year), STATES_RETAINED)
  },
  {
    title: 'folders that the final restore gets wrong',
    required: 'none',
    judge: ({ unrestored }) => ({ text: unrestored.join(', ') || '0', holds: unrestored.length === 0 })
  },
  { title: 'copies on disk at the end', required: '', judge: ({ atEnd }) => ({ text: usageText(atEnd) }) },
  {
    title: 'time that the calendar has waited for commands',
    required: '',
    judge: ({ overtime }) => ({ text: `${Math.round(100 * overtime)} %` })
  }
]

export const DAILY_WORK_ROWS: readonly Row<readonly [DailyWork, DailyWork]>[] = [
  {
    title: 'a backup of one change while machines sleep → at ten times the data',
    required: `at most ${GROWTH_MAX} ×`,
    judge: judgeDailyBackup
  },
  {
    title: 'a sleep and wake → at ten times the data',
    required: `at most ${GROWTH_MAX} ×`,
    judge: ([small, large]) => judgeGrowth([small.sleepAndWake], [large.sleepAndWake])
  },
  {
    title: 'index rows that a start loads → at ten times the data',
    required: '',
    judge: ([small, large]) => ({ text: `${small.startRows} → ${large.startRows}` })
  }
]

export const AGEING_ROWS: readonly Row<readonly Cost[]>[] = [
  {
    title: 'with three machines that stay on, the tenth backup → the last of --backups',
    required: `at most ${GROWTH_MAX} ×`,
    judge: (costs) => judgeAgeing(costs, TENTH)
  }
]
