/** The two networks of the benchmark and their calendar. Hour 0 is midnight before a Monday. */

export const HOURS_PER_DAY = 24
export const DAYS_PER_WEEK = 7
export const HOURS_PER_WEEK = DAYS_PER_WEEK * HOURS_PER_DAY

/** The first hour of the day at which a machine is on, and the number of hours. */
type Session = readonly [from: number, hours: number]

export interface Member {
  readonly name: string
  readonly weekdays: Session
  /** Undefined if the machine stays off. */
  readonly weekends: Session | undefined
  /** The hour of its backup, counted from the start of its session. Undefined for a server. */
  readonly backupAfter: number | undefined
  readonly takesHoliday?: boolean
  readonly losesDisk?: boolean
}

const ALWAYS = { weekdays: [0, 24], weekends: [0, 24] } as const

/** The first member founds the network, and is always on. */
export const NETWORKS = {
  friends: [
    { name: 'ann', ...ALWAYS, backupAfter: 4 },
    { name: 'bob', ...ALWAYS, backupAfter: 22 },
    { name: 'cat', weekdays: [8, 10], weekends: undefined, backupAfter: 3, takesHoliday: true },
    { name: 'dan', weekdays: [12, 10], weekends: [10, 10], backupAfter: 3, takesHoliday: true },
    { name: 'eve', weekdays: [15, 10], weekends: [15, 10], backupAfter: 3, losesDisk: true }
  ],
  laptops: [
    { name: 'server', ...ALWAYS, backupAfter: undefined },
    { name: 'cat', weekdays: [8, 7], weekends: undefined, backupAfter: 3, takesHoliday: true },
    { name: 'dan', weekdays: [16, 7], weekends: [16, 7], backupAfter: 3 },
    { name: 'eve', weekdays: [0, 7], weekends: [0, 7], backupAfter: 3, losesDisk: true }
  ]
} satisfies Record<string, readonly Member[]>

export const isLaptop = ({ weekdays: [, hours] }: Member): boolean => hours < HOURS_PER_DAY

/** The days on which the events begin. A short run may end before some of them. */
export interface Story {
  readonly days: number
  readonly holiday: number
  readonly homecoming: number
  /** A week after the holiday. */
  readonly census: number
  readonly loss: number
  readonly replacement: number
}

const HOLIDAY_DAYS = { min: 5, max: 14 }
const REPLACEMENT_DAYS = { min: 10, max: 30 }
/**
 * The replacement fetches its copies in this time, so these days still belong to the loss. With seven hours
 * a day, its line needs more than three weeks.
 */
const REFILL_DAYS = 30

/** From 35 days on, a run has a quiet week and every event. From 120 on, they have their full lengths. */
export function storyOf(days: number): Story {
  const part = (share: number, { min, max }: typeof HOLIDAY_DAYS): number =>
    Math.max(min, Math.min(max, Math.floor(days * share)))
  const holiday = DAYS_PER_WEEK * Math.max(1, Math.floor(days / 4 / DAYS_PER_WEEK))
  const homecoming = holiday + part(1 / 8, HOLIDAY_DAYS)
  const census = homecoming + DAYS_PER_WEEK
  const loss = Math.max(census + 1, Math.floor(days / 2))
  return { days, holiday, homecoming, census, loss, replacement: loss + part(1 / 4, REPLACEMENT_DAYS) }
}

/** The hours since the machine's session began, in a week without events. Undefined while it is off. */
export function hourOfSession({ weekdays, weekends }: Member, hour: number): number | undefined {
  const today = Math.floor(hour / HOURS_PER_DAY)
  for (const day of [today, today - 1]) {
    const [from, hours] = ((day + DAYS_PER_WEEK) % DAYS_PER_WEEK < 5 ? weekdays : weekends) ?? [0, 0]
    const since = hour - day * HOURS_PER_DAY - from
    if (since >= 0 && since < hours) return since
  }
  return undefined
}

export function isOn(member: Member, story: Story, hour: number): boolean {
  const day = hour / HOURS_PER_DAY
  if (member.takesHoliday === true && day >= story.holiday && day < story.homecoming) return false
  if (member.losesDisk === true && day >= story.loss && day < story.replacement) return false
  return hourOfSession(member, hour) !== undefined
}

/** The whole weeks without a holiday, a loss or their aftermath, numbered from 0. */
export function quietWeeks({ days, holiday, census, loss, replacement }: Story): number[] {
  const weeks = Array.from({ length: Math.floor(days / DAYS_PER_WEEK) }, (_, week) => week)
  const avoids = (week: number, from: number, to: number): boolean =>
    (week + 1) * DAYS_PER_WEEK <= from || week * DAYS_PER_WEEK >= to
  return weeks.filter(
    (week) => avoids(week, holiday, census) && avoids(week, loss, replacement + REFILL_DAYS)
  )
}
