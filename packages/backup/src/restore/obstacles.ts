/** The entries that a download could not write or delete. It does all the rest, and then fails. */
import { CairnError, counted, omitUndefined, safe } from '@cairn/core'
import type { Reporter } from '../api/context.ts'

export interface Obstacles {
  /** Warns of an entry that was not written, or with `what` of another failure. */
  add(error: CairnError, what?: string): void
  /** @throws CairnError with the code and the hint of the first, if there is one */
  check(target: string, files: number): void
}

export function obstacles(reporter: Reporter): Obstacles {
  let first: CairnError | undefined
  let count = 0
  return {
    add(error, what = 'not restored') {
      reporter.warn(`${what}: ${safe(error.message)}`)
      first ??= error
      count++
    },
    check(target, files) {
      if (first === undefined) return
      const failed = `${counted(count, 'entry', 'entries')} failed${count > 1 ? ', first' : ''}`
      const message = `${counted(files, 'file')} restored to ${target}, but ${failed}: ${first.message}`
      throw new CairnError(first.code, message, { ...omitUndefined({ hint: first.shellHint }), cause: first })
    }
  }
}
