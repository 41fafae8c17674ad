/**
 * Writes to buckets with object lock. The rules refuse a request that needs the agreed time and has none, so
 * a bucket without locks costs no clock reading. A bucket that has asked once gets the time in advance.
 */
import type { Applied, RequestedChange } from '@cairn/blocks'
import { CairnError, createLru } from '@cairn/core'
import type { PeerClocks } from './peer-clocks.ts'

/** Buckets that are remembered to need the time. */
const LOCKED_MAX = 1_000

type Write = (name: string, changes: readonly RequestedChange[]) => Promise<Applied>

export function withAgreedTime(write: Write, clocks: Pick<PeerClocks, 'agreedTime'>): Write {
  const locked = createLru<string, true>({ max: LOCKED_MAX })
  const timedWrite: Write = async (name, changes) => {
    const time = await clocks.agreedTime().catch((error: unknown) => {
      locked.delete(name) // the next request may need no time
      throw error
    })
    return await write(
      name,
      changes.map((change) => ({ ...change, time }))
    )
  }
  return async (name, changes) => {
    if (locked.get(name)) return await timedWrite(name, changes)
    try {
      return await write(name, changes)
    } catch (error) {
      if (!CairnError.is(error, 'CLOCK_UNCONFIRMED')) throw error
      locked.set(name, true)
      return await timedWrite(name, changes)
    }
  }
}
