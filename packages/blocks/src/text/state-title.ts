/** The title of a backup state, such as `docs@2026-01-31T120000`. Its time is in UTC. */
import { BACKUP_STATE_LABEL } from '@cairn/core'

/** Undefined for a title that is not a backup state's. */
export function parseStateTitle(title: string | undefined): { name: string; atMs: number } | undefined {
  const [, name, day, hour, minute, second] = BACKUP_STATE_LABEL.exec(title ?? '') ?? []
  const atMs = Date.parse(`${day}T${hour}:${minute}:${second}Z`)
  return name === undefined || Number.isNaN(atMs) ? undefined : { name, atMs }
}
