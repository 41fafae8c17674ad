/**
 * Readers first. Whoever gives blocks for repair waits while readers are served, but never for long, because
 * a node that is read from all day must be repaired from, too.
 */

export interface ReadPriority {
  /** A reader is being served, until the returned function is called. */
  reading(): () => void
  /** Resolves once no reader is being served, and in any case after a while. */
  giveWay(): Promise<void>
}

/** How long one piece of a repair waits for readers, ms: some reads of 1 MiB on a busy disk. A guess. */
const WAIT_MS_MAX = 100

export function createReadPriority(): ReadPriority {
  const waiting = new Set<() => void>()
  let readers = 0
  return {
    reading() {
      let over = false
      readers++
      return () => {
        if (over) return
        over = true
        readers--
        if (readers === 0) for (const go of [...waiting]) go()
      }
    },
    giveWay() {
      if (readers === 0) return Promise.resolve()
      return new Promise((resolve) => {
        const go = (): void => {
          clearTimeout(timer)
          waiting.delete(go)
          resolve()
        }
        const timer = setTimeout(go, WAIT_MS_MAX)
        waiting.add(go)
      })
    }
  }
}
