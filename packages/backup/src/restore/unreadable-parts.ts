/** The entries that a download could not read. It writes all others, and then fails with this report. */
import { describeKeys, type UnreadablePart } from '@cairn/blocks'
import { CairnError, counted, grouped, safe } from '@cairn/core'
import type { Reporter } from '../api/context.ts'
import { createSleepers, machinesFor, machinesText, type Sleepers } from './sleepers.ts'

/** The most sleeping entries that are listed. A later run restores them, so nobody needs the whole list. */
const LISTED_MAX = 20

/** An entry whose own block cannot be read may be a file or a folder. */
export const entriesText = (entries: number): string => counted(entries, 'file or folder', 'files or folders')

interface Outcome {
  target: string
  /** The files that were restored. */
  files: number
  /** Whether the target existed before. */
  isResumed: boolean
}

export interface UnreadableParts {
  add(part: UnreadablePart, error: CairnError): void
  /** It first reports the sleeping entries. @throws CairnError if an entry was not read */
  check(outcome: Outcome): void
  /** The error for a download of a single file, parts of which are asleep. */
  ofSingleFile(target: string, cause: unknown): CairnError
}

/** @param resume how to continue once the machines are on */
export function unreadableParts(reporter: Reporter, sleepers: Sleepers, resume: string): UnreadableParts {
  const asleep = { entries: 0, paths: [] as string[] }
  // A wait clears `sleepers` for each round, but no round reads the reported entries again.
  const reported = createSleepers()
  let others = 0
  let cause: CairnError | undefined
  const advice = (): string => `switch on ${machinesText(machinesFor(sleepers.blocks()))}, and ${resume}`
  return {
    add(part, error) {
      if (reported.add(error)) {
        if (asleep.entries++ < LISTED_MAX) asleep.paths.push(describePart(part))
        return
      }
      const reason = error.code === 'DATA_LOST' ? 'lost' : 'unavailable'
      reporter.warn(`not restored: ${safe(describePart(part))} (${reason})`)
      others++
      // An offline node may bring a part back, so that error decides the exit code.
      if (cause === undefined || cause.code === 'DATA_LOST') cause = error
    },
    ofSingleFile: (target, cause) =>
      new CairnError('NO_PROVIDER', `${target} was not restored: it is on machines that are asleep`, {
        hint: advice(),
        cause
      }),
    check({ target, files, isResumed }) {
      const restored = `${counted(files, 'file')} restored to ${target}`
      const unread = `${counted(others, 'entry', 'entries')} could not be read: ${cause?.message}`
      if (asleep.entries === 0) {
        if (cause === undefined) return
        throw new CairnError(cause.code, `${restored}, but ${unread}`, { hint: hintFor(cause), cause })
      }
      for (const block of reported.blocks()) sleepers.addBlock(block)
      const machines = machinesFor(sleepers.blocks())
      reporter.emit({ type: 'missing', path: target, restoredFiles: files, ...asleep, machines })
      const more = asleep.entries - asleep.paths.length
      const lines = [
        `${restored}; missing, on machines that are asleep: ${entriesText(asleep.entries)}`,
        ...asleep.paths.toSorted().map((path) => `  ${safe(path)}`),
        ...(more > 0 ? [`  and ${grouped(more)} more`] : []),
        ...(isResumed ? ['An earlier run may have restored some of them; that cannot be checked now.'] : []),
        ...(others > 0 ? [`In addition, ${unread}`] : [])
      ]
      throw new CairnError('NO_PROVIDER', lines.join('\n'), { hint: advice() })
    }
  }
}

function hintFor({ code }: CairnError): string {
  return code === 'DATA_LOST'
    ? 'restore them from another copy'
    : 'start any offline nodes and run the command again; if none is offline, those entries are lost'
}

/** A path, or a phrase such as `the keys before "b" of photos`. */
export function describePart({ path, partly, keys }: UnreadablePart): string {
  const what = keys ? `${describeKeys(keys)} of ` : partly ? 'some entries of ' : ''
  return what + (path || '.')
}
