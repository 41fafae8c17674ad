/** Bucket writes that depend on the time: object lock, and the dates from which lifecycle rules count. */
import { type Applied, type RequestedChange, withDateFloor } from '@cairn/blocks'
import { CairnError, createLru } from '@cairn/core'
import type { PeerClocks } from '../health/peer-clocks.ts'

/** Buckets that are remembered to need the time. */
const LOCKED_MAX = 1_000

type Write = (name: string, changes: readonly RequestedChange[]) => Promise<Applied>

/**
 * Dates new objects by the other nodes' clocks while this node's is slow. This applies to every bucket,
 * because lifecycle rules may be set later.
 */
export function withCorrectedDates(write: Write, timeIfSlow: PeerClocks['timeIfSlow']): Write {
  return async (name, changes) => {
    const floorMs = await timeIfSlow()
    return await write(
      name,
      floorMs === undefined ? changes : changes.map((one) => withDateFloor(one, floorMs))
    )
  }
}

/**
 * The rules refuse a request that needs the agreed time and has none, so a bucket without locks waits for no
 * second clock. A bucket that has needed the time once gets it in advance.
 */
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
