/**
 * The choice between signed and unsigned claims (`core/src/claims/unsigned.ts`). New claims of a private
 * network's shared key are unsigned, and all others are signed. Both versions are read.
 */
import {
  type BlockKey,
  type Change,
  changeOfClaim,
  equalBytes,
  type HeldClaim,
  isUnsigned,
  type PeerId,
  readClaim,
  readUnsigned,
  signChange,
  unsignedClaim
} from '@cairn/core'
import type { Claimer } from '../home/claim-signer.ts'
import type { Shell } from '../shell/shell.ts'

export type MakeDeps = Pick<Shell, 'network' | 'claimer'>
export type ReadDeps = MakeDeps & Pick<Shell, 'crypto' | 'trusted'>

/** The owner whose claims need no signature, if any. */
export function unsignedOwner({ claimer }: MakeDeps): PeerId | undefined {
  return claimer.shared ? claimer.id : undefined
}

/** The claim on each of these blocks. */
export function makeClaims(
  shell: MakeDeps,
  { kind, id, sequence, live, replicas }: Pick<Change, 'kind' | 'id' | 'sequence' | 'live' | 'replicas'>,
  keys: Iterable<BlockKey>,
  by: Pick<Claimer, 'id' | 'crypto'> = shell.claimer
): Map<BlockKey, HeldClaim> {
  const network = shell.network.id
  const change = { network, owner: by.id, kind, id, sequence, live, replicas, lifetimeMs: 0 }
  const distinct = [...new Set(keys)]
  if (by.id !== unsignedOwner(shell)) return signChange(change, distinct, by.crypto)
  const claim = unsignedClaim(change, by.crypto.sha256)
  return new Map(distinct.map((key) => [key, claim]))
}

/** Checks a peer's claim on a block. @throws CairnError BAD_MESSAGE, WRONG_NETWORK */
export function readPeerClaim(shell: ReadDeps, key: BlockKey, proof: Uint8Array): HeldClaim {
  const { network, crypto, trusted } = shell
  return isUnsigned(proof)
    ? unsignedClaim(changeOf(shell, proof), crypto.sha256)
    : readClaim(proof, { network: network.id, key }, crypto, trusted)
}

/** `readPeerClaim` for the blocks of one batch, whose unsigned claims are usually all the same. */
export function peerClaimReader(shell: ReadDeps): (key: BlockKey, proof: Uint8Array) => HeldClaim {
  let last: HeldClaim | undefined
  return (key, proof) => {
    if (last === undefined || !isUnsigned(proof) || !equalBytes(last.proof, proof))
      last = readPeerClaim(shell, key, proof)
    return last
  }
}

/** The change behind a claim of either version. A signed one must have been verified. */
export function changeOf(shell: MakeDeps, proof: Uint8Array): Change {
  return isUnsigned(proof)
    ? readUnsigned(proof, shell.network.id, unsignedOwner(shell))
    : changeOfClaim(proof)
}
