/** Work that no caller waits for. */
import { asCairnError } from '../base/errors.ts'
import type { Shell } from './shell.ts'

/** Shutdown waits for the work, and a failure is logged as a warning. */
export function background(shell: Pick<Shell, 'during' | 'log'>, work: Promise<unknown>): void {
  void shell.during(work).catch((error: unknown) => shell.log('warn', asCairnError(error).message))
}
