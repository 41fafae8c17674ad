/** Single-use sign-in codes for the web UI. A used code in a terminal's history grants nothing. */
import { randomBytes } from 'node:crypto'
import { CairnError, createLru } from '@cairn/core'

/** The web UI's path with a new code. Browsers never send the fragment, and the page removes it at once. */
export function pathToSignIn(signIns: Pick<SignIns, 'add'>): string {
  return `/#sign-in=${signIns.add()}`
}

/** Lifetime of a code, ms. Long enough to get from the output of `start` to a browser. */
const SIGN_IN_MS = 3_600_000
/** Limit on unused codes. The oldest is evicted. */
const CODES_MAX = 100
const CODE_BYTES = 16

export interface SignIns {
  add(): string
  /** Consumes a code. @throws CairnError UNAUTHORIZED if it is used, expired or unknown */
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
