/** The backups that this node runs on a schedule. Only its owner may see them. */
import { computed, signal } from '@preact/signals'
import { api } from './api.ts'
import { isOwner, rights } from './state.ts'

export interface Schedule {
  name: string
  everyMs: number
  successMs?: number
  failures: number
  isOverdue: boolean
  hasFailedTestRestore?: boolean
  isPaused?: boolean
  isRunning?: boolean
  problems?: string[]
}

export const schedules = signal<readonly Schedule[]>([])
export const loadError = signal<string | undefined>(undefined)

/** A schedule that cannot be read does not run, so that is a problem too. */
export const backupProblems = computed(() => [
  ...(loadError.value === undefined ? [] : [loadError.value]),
  ...schedules.value.flatMap(({ problems = [] }) => problems)
])

/** False while `schedules` is empty only because the user may not see them, or is not signed in yet. */
export const areSchedulesKnown = signal(false)

export async function loadSchedules(): Promise<void> {
  try {
    const maySee = isOwner.value && !rights.value.issuedElsewhere
    schedules.value = maySee
      ? (await api<{ schedules: Schedule[] }>('GET', 'backup-schedules')).schedules
      : []
    areSchedulesKnown.value = maySee
    loadError.value = undefined
  } catch (error) {
    loadError.value = `could not check the backups: ${(error as Error).message}`
  }
}
