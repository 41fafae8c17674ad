/** The keys that sign for this node's user. */
import type { PeerId } from '@cairn/core'
import type { Claimer } from '../home/claim-signer.ts'
import type { Shell } from './shell.ts'

export type OwnKeysDeps = Pick<Shell, 'claimer' | 'siblings'>

/** The key of this node's claims, and then those of its siblings, such as a machine that it has replaced. */
export function ownKeys({ claimer, siblings }: OwnKeysDeps): Claimer[] {
  return [claimer, ...siblings.signers()]
}

export function ownKeyIds(shell: OwnKeysDeps): PeerId[] {
  return ownKeys(shell).map(({ id }) => id)
}

/** Undefined if that key is somebody else's. */
export function ownKey(shell: OwnKeysDeps, id: PeerId): Claimer | undefined {
  return ownKeys(shell).find((key) => key.id === id)
}

/** Whether that node makes claims for the same user. */
export function sharesClaims(shell: OwnKeysDeps, peer: PeerId): boolean {
  return shell.claimer.shared || ownKey(shell, peer) !== undefined
}
