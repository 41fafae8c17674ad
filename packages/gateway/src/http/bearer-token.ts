/** Bearer token authentication, with a rate limit on failed attempts per address. */
import type { IncomingMessage } from 'node:http'
import { CairnError, createLru } from '@cairn/core'
import type { CairnNode, Principal } from '@cairn/node'
import { clientOf, peerOf } from './proxies.ts'

/** Burst and refill rate of failed attempts per address. A guess, far above what typos cause. */
const FAILURES_MAX = 30
const FAILURES_REGAINED_PER_S = 5
/** Limit on tracked addresses. The one with the oldest failure is evicted. */
const ADDRESSES_MAX = 1_024

/** @param presented by default the request's bearer token */
export type TokenCheck = (req: IncomingMessage, presented?: string) => Promise<Principal>

/**
 * Returns the function that authenticates a request. It throws CairnError UNAUTHORIZED for a missing, unknown
 * or expired token, BUSY after too many failures, and TOO_FEW_REPLICAS if the node cannot tell.
 */
export function createTokenCheck(
  { credentials }: Pick<CairnNode, 'credentials'>,
  nowMs: () => number
): TokenCheck {
  const limit = limitFailures(nowMs)
  return async (req, presented = tokenOf(req)) => {
    if (presented === undefined) throw new CairnError('UNAUTHORIZED', 'this request needs a token', { hint })
    const found = await limit(req, () => credentials.authenticate(presented))
    if (found !== undefined) return found
    throw new CairnError('UNAUTHORIZED', 'the token is not valid on this node', { hint })
  }
}

export function tokenOf({ headers }: IncomingMessage): string | undefined {
  return /^bearer +(\S+) *$/i.exec(headers.authorization ?? '')?.[1]
}

/** The password of Basic authentication, which is how browsers and media players can send a token. */
export function passwordOf({ headers }: IncomingMessage): string | undefined {
  const [, encoded = ''] = /^basic +(\S+) *$/i.exec(headers.authorization ?? '') ?? []
  return /:(.+)/.exec(Buffer.from(encoded, 'base64').toString())?.[1]
}

/** Whether the token of an accepted request still works. @throws CairnError if the node cannot tell */
export async function isTokenValid(
  { credentials }: Pick<CairnNode, 'credentials'>,
  token: string | undefined
): Promise<boolean> {
  try {
    return (await credentials.authenticate(token ?? '')) !== undefined
  } catch (error) {
    if (CairnError.is(error, 'UNAUTHORIZED')) return false
    throw error
  }
}

const hint =
  'send "authorization: Bearer TOKEN"; `cairn token add --may RIGHT` creates one, and the ' +
  'full-access token is in the file `token` of the data directory'

/** Runs an attempt, which fails by returning undefined. @throws CairnError BUSY after too many failures */
export type FailureLimit = <T>(
  req: IncomingMessage,
  attempt: () => Promise<T | undefined>
) => Promise<T | undefined>

/** A leaky bucket per address. */
export function limitFailures(nowMs: () => number): FailureLimit {
  const buckets = createLru<string, { level: number; atMs: number }>({ max: ADDRESSES_MAX })
  const level = (address: string): number => {
    const bucket = buckets.peek(address)
    if (bucket === undefined) return 0
    return Math.max(0, bucket.level - ((nowMs() - bucket.atMs) / 1_000) * FAILURES_REGAINED_PER_S)
  }
  return async (req, attempt) => {
    // The guesses that arrive through a proxy on this machine must not lock out the machine's own commands.
    const address = clientOf(req).address ?? `behind ${peerOf(req)}`
    // The token is not compared at all, or a flood of guesses could still succeed.
    if (level(address) >= FAILURES_MAX)
      throw new CairnError('BUSY', 'too many wrong tokens from this address', { hint: 'wait a few seconds' })
    const result = await attempt()
    if (result === undefined) buckets.set(address, { level: level(address) + 1, atMs: nowMs() })
    return result
  }
}
