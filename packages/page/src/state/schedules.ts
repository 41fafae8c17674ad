/** The backups that this node runs on a schedule. */
import { batch, computed, signal } from '@preact/signals'
import { authorization, jsonOf, request } from './api.ts'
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

/** The wait for the list, ms. The node reads a few small files, and the verdict waits for them. */
const ANSWER_MS = 10_000

/** Undefined while they are unknown. */
export const scheduleStates = signal<readonly Schedule[] | undefined>(undefined)
/** Why they are unknown. */
export const loadError = signal<{ text: string; isDamaged: boolean } | undefined>(undefined)

export const backupProblems = computed(() => [
  ...(loadError.value === undefined ? [] : [loadError.value.text]),
  ...(scheduleStates.value ?? []).flatMap(({ problems = [] }) => problems)
])

/** Other users get the outcomes of the schedules, but only their encrypted names. */
export const areSchedulesNamed = computed(
  () => scheduleStates.value !== undefined && isOwner.value && !rights.value.issuedElsewhere
)

export const schedules = computed(() => (areSchedulesNamed.value && scheduleStates.value) || [])

export async function loadSchedules(): Promise<void> {
  const init = { headers: authorization(), signal: AbortSignal.timeout(ANSWER_MS) }
  try {
    const answer = await jsonOf<{ schedules: Schedule[] }>(await request('/v1/backup-schedules', init))
    batch(() => {
      scheduleStates.value = answer.schedules
      loadError.value = undefined
    })
  } catch (error) {
    const { message, code } = error as Error & { code?: string }
    batch(() => {
      scheduleStates.value = undefined
      loadError.value = { text: `could not check the backups: ${message}`, isDamaged: code === 'BAD_CONFIG' }
    })
  }
}
