/** Validation of the options of a run. A wrong retention rule would remove states, so none is guessed. */
import { CairnError, omitUndefined, safe } from '@cairn/core'
import type { BackupOptions, RetentionRules } from '../api/options.ts'
import { type BackupSettings, switchesOf } from '../policy/settings.ts'
import { isTimeZone } from '../policy/time-zone.ts'

/** The most states per retention rule. Each is one row in `cairn backup ls NAME`. */
export const RETAINED_MAX = 1_000
const RULES: readonly (keyof RetentionRules)[] = ['last', 'daily', 'weekly', 'monthly', 'yearly']

/** The remembered settings that these options change. @throws CairnError BAD_REQUEST */
export function changesOf(options: BackupOptions): BackupSettings {
  const { name, timeZone, exclude } = options
  if (typeof name !== 'string') throw refusal('a backup needs a name')
  if (timeZone !== undefined && !isTimeZone(timeZone)) throw refusal(`${safe(timeZone)} is not a time zone`)
  if (exclude !== undefined && !(Array.isArray(exclude) && exclude.every(isPattern)))
    throw refusal('exclude must be a list of patterns, none of them empty')
  const switches = switchesOf(options)
  for (const [option, value] of Object.entries(switches))
    if (typeof value !== 'boolean') throw refusal(`${option} must be true or false`)
  const retention = options.retention === undefined ? undefined : checkedRules(options.retention)
  return { ...omitUndefined({ retention, timeZone, exclude }), ...switches }
}

function checkedRules(retention: RetentionRules): RetentionRules {
  const rules = omitUndefined({ ...retention })
  const entries = Object.entries(rules)
  if (entries.length === 0) throw refusal(`a retention needs one of the rules ${RULES.join(', ')}`)
  for (const [rule, count] of entries) {
    if (!RULES.some((known) => known === rule))
      throw refusal(`${safe(rule)} is not a retention rule; they are ${RULES.join(', ')}`)
    if (!Number.isInteger(count) || count < 1 || count > RETAINED_MAX)
      throw refusal(`the retention rule ${rule} must be a whole number from 1 to ${RETAINED_MAX}`)
  }
  return rules
}

const isPattern = (pattern: unknown): boolean => typeof pattern === 'string' && pattern.trim() !== ''

const refusal = (message: string): CairnError => new CairnError('BAD_REQUEST', message)
