/** The forced recovery of one name: new voters, the search for its losses, and the fallback. */
import type { Damage, PeerInfo, Ref } from '@cairn/client'
import { CairnError, safe } from '@cairn/core'
import type { Context } from '../api/context.ts'
import { type Fallback, fallBack } from './fall-back.ts'
import { hasLosses } from './recover-names.ts'
import { bypassVoters, offlineVoters, onlineNodes, votersToBypass } from './voters.ts'

export interface RecoveredName {
  ref: Awaited<ReturnType<typeof bypassVoters>>
  damage?: Damage
  fallback?: Fallback | undefined
}

export interface RecoveryOptions {
  discardRanges: boolean
  accept: boolean
  /** Called before anything is changed. It throws to refuse. */
  confirm(voters: Pick<Ref, 'electorate'>, peers: readonly PeerInfo[]): void
  /** Called once the name has new voters, even if the search for losses has failed. */
  onRecovered(recovered: RecoveredName): void
}

export async function recoverName(
  context: Context,
  name: string,
  { confirm, onRecovered, ...options }: RecoveryOptions
): Promise<RecoveredName> {
  const { reporter, signal } = context
  const client = await context.client()
  const [before, peers] = [await votersToBypass(client, name, signal), await client.peers()]
  confirm(before, peers)
  const recovered: RecoveredName = { ref: await bypassVoters(client, name, signal) }
  try {
    const gone = offlineVoters(before, onlineNodes(peers)).map(({ peer }) => peer)
    const checked = await client.admin.salvage(recovered.ref, { ...options, gone, signal })
    if (hasLosses(checked)) recovered.damage = checked
    recovered.fallback = await fallBack({ client, signal }, name, checked, { ...options, gone })
  } catch (error) {
    // A restricted token may recover its name, but not salvage it.
    if (!CairnError.is(error, 'FORBIDDEN')) throw error
    reporter.warn(`not checked for lost blocks: ${safe(error.message)}`)
  } finally {
    onRecovered(recovered)
  }
  return recovered
}
