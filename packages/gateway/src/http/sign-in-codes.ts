/** Single-use sign-in codes for the web UI. A used code in a terminal's history grants nothing. */
import { randomBytes } from 'node:crypto'
import { CairnError } from '@cairn/core'

/**
 * The address of the page with a code. What stands after # is sent to no server, and the page removes it at
 * once.
 */
export function pathToSignIn(signIns: Pick<SignIns, 'add'>): string {
  return `/#sign-in=${signIns.add()}`
}

/** For how long a code is good, ms. Somebody who reads what `start` printed must still find the browser. */
const SIGN_IN_MS = 3_600_000
/** How many codes wait to be used. The oldest goes first. */
const CODES_MAX = 100
const CODE_BYTES = 16

export interface SignIns {
  add(): string
  /** Uses up a code. @throws CairnError UNAUTHORIZED for one that was used, is too old, or never was */
  use(code: string): void
}

export function createSignIns(nowMs: () => number): SignIns {
  const untilMs = new Map<string, number>()
  return {
    add() {
      const oldest = untilMs.size >= CODES_MAX ? untilMs.keys().next().value : undefined
      if (oldest !== undefined) untilMs.delete(oldest)
      const code = randomBytes(CODE_BYTES).toString('base64url')
      untilMs.set(code, nowMs() + SIGN_IN_MS)
      return code
    },
    use(code) {
      const isGood = (untilMs.get(code) ?? 0) > nowMs()
      untilMs.delete(code)
      if (isGood) return
      throw new CairnError('UNAUTHORIZED', 'this link was used already, or is older than an hour', {
        hint: 'cairn open gives another'
      })
    }
  }
}
