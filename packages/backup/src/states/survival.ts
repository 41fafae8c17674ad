/** Whether a state would survive the loss of the machine that has saved it. Only then is it a success. */
import type { Client, Ref } from '@cairn/client'
import { provenRoot } from '@cairn/client/internal'
import type { BackupState } from './states.ts'

/** The newest states whose copies a listing counts. Each count reads the folders of its state. */
const COUNTED_MAX = 8

/**
 * The newest such state. Undefined if none of the latest few is one.
 * @param states newest first
 * @param ref the backup's name, whose proof of copies usually saves the count
 */
export async function lastSurvivor<State extends BackupState>(
  client: Client,
  { states, ref }: { states: readonly State[]; ref: Ref | undefined },
  signal: AbortSignal
): Promise<State | undefined> {
  const proven = ref && provenRoot(ref)?.root
  for (const state of states.slice(0, COUNTED_MAX))
    if (`${state.root}` === proven || (await wouldSurvive(client, state, signal))) return state
  return states.find(({ root }) => `${root}` === proven)
}

/** A backup with one copy has chosen to rely on one machine, and so has one in a network of one. */
async function wouldSurvive(client: Client, state: BackupState, signal: AbortSignal): Promise<boolean> {
  if (state.replicas === 1 || (await client.peers()).length === 1) return true
  const { byCopies, blocks, holders } = await client.status(state.root, { signal })
  const [lost = 0, single = 0] = byCopies
  if (lost > 0) return false
  const own = [state.owner, (await client.node()).id]
  const others = holders.filter(({ peer }) => !own.includes(peer))
  const isStoredHere = holders.some((holder) => holder.blocks > 0 && !others.includes(holder))
  return single === 0 || !isStoredHere || others.some((holder) => holder.blocks === blocks)
}
