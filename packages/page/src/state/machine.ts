/** The schedules, runs and restores of this machine, polled while a view shows them. */
import { signal } from '@preact/signals'
import { useEffect } from 'preact/hooks'
import type { LocalCalls } from '../text/local-calls.ts'
import { local } from './local.ts'
import { loadSchedules } from './schedules.ts'

/** The pause between polls, ms. A poll reads a few small files. */
const POLL_MS = 1_000

export const machine = signal<LocalCalls['activity']['response'] | undefined>(undefined)
export const machineError = signal<string | undefined>(undefined)

/** Changes whenever a schedule appears or goes, or a run begins or ends. */
export const outcomes = (): string =>
  JSON.stringify(machine.value?.schedules.map((one) => [one.name, one.savedMs, one.run?.type, one.isPaused]))

let latest = 0

export async function loadActivity(): Promise<void> {
  const [round, before] = [++latest, outcomes()]
  try {
    const activity = await local('activity', {})
    if (round !== latest) return // it may predate a change that the user has just made
    machine.value = activity
    machineError.value = undefined
    if (outcomes() !== before) void loadSchedules() // the verdict must agree with the list
  } catch (error) {
    machineError.value = (error as Error).message
  }
}

/** A hidden tab makes no requests. */
export function useActivity(): void {
  useEffect(() => {
    let isStopped = false
    const poll = async (): Promise<void> => {
      if (isStopped) return
      if (document.visibilityState === 'visible') await loadActivity()
      setTimeout(poll, POLL_MS)
    }
    void poll()
    return () => {
      isStopped = true
    }
  }, [])
}

/** Makes a call that changes the activity, and shows the change at once. */
export async function change<Name extends keyof LocalCalls>(
  name: Name,
  request: LocalCalls[Name]['request'],
  abort?: AbortSignal
): Promise<LocalCalls[Name]['response']> {
  const response = await local(name, request, abort)
  await loadActivity()
  return response
}
