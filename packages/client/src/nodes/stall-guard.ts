/** Stall detection: aborts a response that stops or only trickles. */
import { CairnError, NOT_WANTED } from '@cairn/core'
import type { NodeAt } from './nodes.ts'

/** Grace period for reading buffered bytes after this process itself was paused, ms. */
const GRACE_MS = 25
/** How many bytes count as progress. A node that drips is as good as silent. */
const PROGRESS_BYTES = 16 * 1024

export interface ProgressGuard {
  readonly signal: AbortSignal
  /** The longest time without progress so far, and since when there is none, ms. */
  readonly gapMs: number
  readonly quietMs: number
  progress(): void
  over(pieces: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array>
  stop(): void
}

/**
 * Aborts when there was no progress for `ms`. This takes one timer that looks back, and not one that is reset
 * with each piece.
 */
export function guardProgress(node: NodeAt, ms: number): ProgressGuard {
  const controller = new AbortController()
  let atMs = performance.now()
  let bytes = 0
  let grace = true
  let timer: ReturnType<typeof setTimeout>
  const look = (): void => {
    const leftMs = atMs + ms - performance.now()
    if (leftMs > 0 || grace) {
      grace = leftMs > 0
      timer = setTimeout(look, Math.max(leftMs, GRACE_MS))
    } else
      controller.abort(
        new CairnError('TIMEOUT', `${node.url} made no progress for ${Math.round(ms / 100) / 10} s`)
      )
  }
  timer = setTimeout(look, ms)
  let gapMs = 0
  const progress = (): void => {
    const now = performance.now()
    gapMs = Math.max(gapMs, now - atMs)
    atMs = now
    bytes = 0
  }
  return {
    signal: controller.signal,
    get gapMs() {
      return gapMs
    },
    get quietMs() {
      return performance.now() - atMs
    },
    progress,
    async *over(pieces) {
      const { signal } = controller
      const { promise: aborted, reject } = Promise.withResolvers<never>()
      aborted.catch(() => {}) // the reader of the progress gets the error
      signal.addEventListener('abort', () => reject(signal.reason), { once: true })
      const iterator = pieces[Symbol.asyncIterator]()
      try {
        for (;;) {
          // not left to the body: one that stands still does not always end with its signal
          const next = await Promise.race([iterator.next(), aborted])
          if (next.done === true) return
          bytes += next.value.length
          if (bytes >= PROGRESS_BYTES) progress()
          yield next.value
        }
      } finally {
        iterator.return?.(undefined).catch(() => {}) // not awaited, for the same reason
      }
    },
    stop() {
      clearTimeout(timer)
      controller.abort(NOT_WANTED)
    }
  }
}
