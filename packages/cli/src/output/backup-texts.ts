/** Texts about schedules and retention that several commands and the node's log share. */
import { type RetentionRules, settingsText } from '@cairn/backup'
import { duration, safe } from './format.ts'

/** `every 2 d`, or `every day at 03:00 Europe/Berlin`. */
export function scheduleText(schedule: {
  everyMs: number
  at?: { minutes: number; timeZone: string } | undefined
}): string {
  const { everyMs, at } = schedule
  if (at === undefined) return `every ${duration(everyMs)}`
  const days = everyMs / 86_400_000
  const time = new Date(at.minutes * 60_000).toISOString().slice(11, 16)
  return `every ${days === 1 ? 'day' : `${days} days`} at ${time} ${safe(at.timeZone)}`
}

export function prunedText(title: string, retention: RetentionRules): string {
  return `removed ${safe(title)}, which expired under ${settingsText({ retention })}`
}
