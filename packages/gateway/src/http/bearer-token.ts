/** Bearer token authentication, with a rate limit on failed attempts per address. */
import { createHash, timingSafeEqual } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import { CairnError, createLru } from '@cairn/core'
import type { AccessToken, CairnNode } from '@cairn/node'
import type { Principal } from '@cairn/node/routes'

/** Burst and refill rate of failed attempts per address. A guess, far above what typos cause. */
const FAILURES_MAX = 30
const FAILURES_REGAINED_PER_S = 5
/** Limit on tracked addresses. The one with the oldest failure is evicted. */
const ADDRESSES_MAX = 1_024

/**
 * Returns the function that authenticates a request. It throws CairnError UNAUTHORIZED for a missing, unknown
 * or expired token, and BUSY after too many failures.
 */
export function createTokenCheck(
  { token, access }: Pick<CairnNode, 'token' | 'access'>,
  nowMs: () => number
): (req: IncomingMessage) => Principal {
  const own = sha256(token)
  const failures = countFailures(nowMs)
  return ({ headers: { authorization }, socket: { remoteAddress: address = '' } }) => {
    const presented = /^bearer +(\S+) *$/i.exec(authorization ?? '')?.[1]
    if (presented === undefined) throw new CairnError('UNAUTHORIZED', 'this request needs a token', { hint })
    if (!failures.allows(address)) {
      // The token is not compared at all, or a flood of guesses could still succeed.
      throw new CairnError('BUSY', 'too many wrong tokens from this address', { hint: 'wait a few seconds' })
    }
    // Comparing hashes keeps the token's content and length out of the timing.
    if (timingSafeEqual(sha256(presented), own)) return { may: ['all'] }
    const found = access.tokens.find(presented)
    if (found === undefined) {
      failures.add(address)
      throw new CairnError('UNAUTHORIZED', 'the token is not valid on this node', { hint })
    }
    checkExpiry(found)
    return found
  }
}

const hint =
  'send "authorization: Bearer TOKEN"; `cairn token add` creates one, and the full-access token is in ' +
  'the file `token` of the data directory'

function checkExpiry({ id, expiresMs }: AccessToken): void {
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

/** A leaky bucket per address. */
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
