/** Single-use sign-in codes for the web UI. A used code in a terminal's history grants nothing. */
import { randomBytes } from 'node:crypto'
import { CairnError, createLru } from '@cairn/core'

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
  const codes = createLru<string, true>({ max: CODES_MAX, ttl: { ms: SIGN_IN_MS, nowMs } })
  return {
    add() {
      const code = randomBytes(CODE_BYTES).toString('base64url')
      codes.set(code, true)
      return code
    },
    use(code) {
      if (codes.peek(code)) return codes.delete(code)
      throw new CairnError('UNAUTHORIZED', 'this sign-in link was already used, or is older than an hour', {
        hint: 'run cairn open for a new link'
      })
    }
  }
}
