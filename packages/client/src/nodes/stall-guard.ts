/** Stall detection: aborts a response that stops or only trickles. */
import { CairnError, NOT_WANTED } from '@cairn/core'
import type { NodeAt } from './nodes.ts'

/** Grace period for reading buffered bytes after this process itself was paused, ms. */
const GRACE_MS = 25
/** Minimum bytes that count as progress, so that a trickle counts as a stall. */
const PROGRESS_BYTES = 16 * 1024

export interface ProgressGuard {
  readonly signal: AbortSignal
  /** The longest gap in progress so far, and the current one, ms. */
  readonly gapMs: number
  readonly idleMs: number
  progress(): void
  /** Restarts the timeout, without counting the wait as a gap. */
  extend(): void
  watch(pieces: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array>
  stop(): void
}

/**
 * Aborts after `limitMs()` without progress. One timer checks the last progress time, instead of being
 * reset for each piece.
 */
export function guardProgress(
  node: Pick<NodeAt, 'url'>,
  limitMs: (gapMs: number) => number,
  onGap?: (ms: number) => void
): ProgressGuard {
  const controller = new AbortController()
  let atMs = performance.now()
  let bytes = 0
  let hasGrace = true
  let timer: ReturnType<typeof setTimeout>
  const check = (): void => {
    const ms = limitMs(gapMs)
    const leftMs = atMs + ms - performance.now()
    if (leftMs > 0 || hasGrace) {
      hasGrace = leftMs > 0
      timer = setTimeout(check, Math.max(leftMs, GRACE_MS))
    } else
      controller.abort(
        new CairnError('TIMEOUT', `${node.url} made no progress for ${Math.round(ms / 100) / 10} s`)
      )
  }
  let gapMs = 0
  timer = setTimeout(check, limitMs(gapMs))
  const progress = (): void => {
    const now = performance.now()
    gapMs = Math.max(gapMs, now - atMs)
    onGap?.(now - atMs)
    atMs = now
    bytes = 0
  }
  return {
    signal: controller.signal,
    get gapMs() {
      return gapMs
    },
    get idleMs() {
      return performance.now() - atMs
    },
    progress,
    extend() {
      atMs = performance.now()
    },
    async *watch(pieces) {
      const { signal } = controller
      const { promise: aborted, reject } = Promise.withResolvers<never>()
      aborted.catch(() => {}) // the consumer gets the error through the race below
      signal.addEventListener('abort', () => reject(signal.reason), { once: true })
      const iterator = pieces[Symbol.asyncIterator]()
      try {
        for (;;) {
          // raced, because a stalled body does not always honour its signal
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
