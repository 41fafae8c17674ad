/** Bearer token authentication, with a rate limit on failed attempts per address. */
import { createHash, timingSafeEqual } from 'node:crypto'
import { CairnError, createLru } from '@cairn/core'
import type { AccessToken, CairnNode } from '@cairn/node'
import type { Principal } from './token-scopes.ts'

/**
 * How many wrong tokens one address may send before it has to wait, and how many it regains. A guess: far
 * above a typo.
 */
const FAILURES_MAX = 30
const FAILURES_REGAINED_PER_S = 5
/** For how many addresses failures are remembered. The oldest is forgotten first. */
const ADDRESSES_MAX = 1_024

export interface Bearer {
  authorization: string | undefined
  /** The address from which the request comes. */
  address: string
}

/**
 * What tells who holds a request's token.
 * @throws CairnError UNAUTHORIZED for one that is none or has expired, BUSY
 */
export function createTokenCheck(
  { token, access }: Pick<CairnNode, 'token' | 'access'>,
  nowMs: () => number
): (asked: Bearer) => Principal {
  const own = sha256(token)
  const failures = countFailures(nowMs)
  return ({ authorization, address }) => {
    const given = /^bearer +(\S+) *$/i.exec(authorization ?? '')?.[1]
    if (given === undefined) throw new CairnError('UNAUTHORIZED', 'this request needs a token', { hint })
    if (!failures.allows(address)) {
      // not compared at all, or a flood of guesses would still find the right one
      throw new CairnError('BUSY', 'too many wrong tokens from this address', { hint: 'wait a few seconds' })
    }
    // hashed first, so that neither the content nor the length of the token shows in the time taken
    if (timingSafeEqual(sha256(given), own)) return { may: ['all'] }
    const found = access.tokens.find(given)
    if (found === undefined) {
      failures.add(address)
      throw new CairnError('UNAUTHORIZED', 'the token is not valid on this node', { hint })
    }
    checkAge(found)
    return found
  }
}

const hint =
  'send "authorization: Bearer TOKEN"; `cairn token add` creates one, and the full-access token is in ' +
  'the file `token` of the data directory'

function checkAge({ id, expiresMs }: AccessToken): void {
  if (expiresMs === undefined || expiresMs > Date.now()) return
  const day = new Date(expiresMs).toISOString()
  throw new CairnError('UNAUTHORIZED', `the token ${id} expired at ${day}`, {
    hint: 'create a new one: cairn token add'
  })
}

interface FailureCount {
  allows(address: string): boolean
  add(address: string): void
}

/** A leaky bucket for each address: what is in it drains with time. */
function countFailures(nowMs: () => number): FailureCount {
  const buckets = createLru<string, { level: number; atMs: number }>({ max: ADDRESSES_MAX })
  const level = (address: string): number => {
    const bucket = buckets.peek(address)
    if (bucket === undefined) return 0
    return Math.max(0, bucket.level - ((nowMs() - bucket.atMs) / 1_000) * FAILURES_REGAINED_PER_S)
  }
  return {
    allows: (address) => level(address) < FAILURES_MAX,
    add: (address) => buckets.set(address, { level: level(address) + 1, atMs: nowMs() })
  }
}

function sha256(text: string): Uint8Array {
  return createHash('sha256').update(text).digest()
}
