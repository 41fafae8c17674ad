/**
 * Priority of readers over repair. Repair reads wait while readers are served, but only briefly, so that
 * constant read load cannot starve repair.
 */

export interface ReadPriority {
  /** Marks a read as in progress until the returned function is called. */
  beginRead(): () => void
  /** Resolves once no read is in progress, or after `WAIT_MS_MAX`. */
  yieldToReaders(): Promise<void>
}

/** Maximum wait of one repair step, ms: a few 1 MiB reads on a busy disk. An estimate. */
const WAIT_MS_MAX = 100

export function createReadPriority(): ReadPriority {
  const waiting = new Set<() => void>()
  let readers = 0
  return {
    beginRead() {
      let isDone = false
      readers++
      return () => {
        if (isDone) return
        isDone = true
        readers--
        if (readers === 0) for (const resume of [...waiting]) resume()
      }
    },
    yieldToReaders() {
      if (readers === 0) return Promise.resolve()
      return new Promise((resolve) => {
        const resume = (): void => {
          clearTimeout(timer)
          waiting.delete(resume)
          resolve()
        }
        const timer = setTimeout(resume, WAIT_MS_MAX)
        waiting.add(resume)
      })
    }
  }
}
