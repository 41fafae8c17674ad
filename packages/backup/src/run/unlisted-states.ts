/**
 * Doubt about a backup's list of states. In a private network each state is a pin on a few nodes, and a
 * listing leaves it out while those are offline. A run that takes an older state for the previous one would
 * not expect the disks that were mounted since.
 */
import type { Client, Ref } from '@cairn/client'
import { CairnError, hasOneOwner, safe } from '@cairn/core'
import type { Context } from '../api/context.ts'
import { lastRunOf } from '../states/record.ts'
import type { BackupState } from '../states/states.ts'

/** A pin is on at least this many nodes, if the network has them. */
const PIN_NODES_MIN = 3

export interface Listing {
  name: string
  states: readonly BackupState[]
  /** The run of the latest listed state had the same doubt, or could not read what it needed. */
  wasInDoubt: boolean
}

/** Undefined if the listing has every state on which a run must build. */
export async function listingFailure(context: Context, listing: Listing): Promise<CairnError | undefined> {
  const client = await context.client()
  if (!hasOneOwner((await client.node()).network)) return undefined
  const offline = (await client.peers()).filter(({ state }) => state === 'dead' || state === 'suspect')
  if (offline.length < PIN_NODES_MIN) return undefined
  if (!listing.wasInDoubt && (await hasLastRun(client, listing, context.signal))) return undefined
  const names = safe(offline.map(({ name }) => name).join(', '))
  return new CairnError('TOO_FEW_REPLICAS', `the latest state may be only on offline nodes: ${names}`)
}

/** False also if the name has no quorum. */
async function hasLastRun(client: Client, { name, states }: Listing, signal: AbortSignal): Promise<boolean> {
  let ref: Ref
  try {
    ref = await client.refs.get(name, { latest: true, signal })
  } catch (error) {
    if (CairnError.is(error, 'NOT_FOUND')) return true
    if (CairnError.is(error, 'TOO_FEW_REPLICAS')) return false
    throw error
  }
  const lastRun = lastRunOf(ref)
  return lastRun === undefined || states.some(({ root }) => `${root}` === lastRun.root)
}
