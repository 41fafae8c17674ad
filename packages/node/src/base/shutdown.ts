/**
 * Node shutdown. Closes each resource once, in reverse order and with a timeout. A failure to close one does
 * not keep the others open.
 */
import { CairnError } from '@cairn/core'
import type { CairnNode } from '../api/node.ts'
import { within } from './within.ts'

/** Time allowed for closing one resource, ms. After that it is left to process exit. An estimate. */
const PART_LIMIT_MS = 5_000

export interface Shutdown {
  /** Registers a resource. It is closed before all resources registered earlier. */
  add(close: () => Promise<unknown>): void
  /** Closes everything. All calls share one shutdown. @throws the first error from closing */
  end(): Promise<void>
  /** Shuts the node down because of an error. */
  fail(error: CairnError): void
  hasStarted(): boolean
  readonly closed: CairnNode['closed']
}

export function createShutdown(): Shutdown {
  const parts: (() => Promise<unknown>)[] = []
  const { promise: closed, resolve } = Promise.withResolvers<{ error: CairnError | undefined }>()
  let closing: Promise<void> | undefined
  let why: CairnError | undefined
  const end = (): Promise<void> => {
    closing ??= closeAll(parts).finally(() => resolve({ error: why }))
    return closing
  }
  return {
    add: (close) => void parts.push(close),
    end,
    fail(error) {
      if (closing !== undefined) return
      why = error
      end().catch(() => undefined) // `closed` reports the error itself
    },
    hasStarted: () => closing !== undefined,
    closed
  }
}

async function closeAll(parts: readonly (() => Promise<unknown>)[]): Promise<void> {
  const errors: unknown[] = []
  for (const close of parts.toReversed()) {
    try {
      await close()
    } catch (error) {
      errors.push(error)
    }
  }
  if (errors.length > 0) throw errors[0]
}

/** Waits for `work`, for at most `limitMs`. */
export async function withinLimit(work: Promise<unknown>, limitMs = PART_LIMIT_MS): Promise<void> {
  await within(limitMs, work)
}

/** The message of all work that a shutdown interrupts. */
export const STOPPED = 'this node has stopped'

export function stoppedError(): CairnError {
  return new CairnError('UNREACHABLE', STOPPED, { hint: 'use another node, or restart this one' })
}
