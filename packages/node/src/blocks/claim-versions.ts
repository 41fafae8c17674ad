/**
 * The choice between signed and unsigned claims (`core/src/claims/unsigned.ts`). New claims are unsigned once
 * every node of a private network reads them. A node of an earlier release that joins later is sent signed
 * ones, which are made as it asks for them.
 */
import {
  allNodesSupport,
  type BlockKey,
  type Change,
  changeOfClaim,
  equalBytes,
  type HeldClaim,
  hasFeature,
  isUnsigned,
  type PeerId,
  readClaim,
  readUnsigned,
  signChange,
  unsignedClaim
} from '@cairn/core'
import type { Claimer } from '../home/claim-signer.ts'
import type { Shell } from '../shell/shell.ts'

type OwnerDeps = Pick<Shell, 'network' | 'claimer'>
export type MakeDeps = OwnerDeps & Pick<Shell, 'core'>
export type ReadDeps = OwnerDeps & Pick<Shell, 'crypto' | 'trusted'>

function sharedOwner({ claimer }: OwnerDeps): PeerId | undefined {
  return claimer.shared ? claimer.id : undefined
}

/**
 * The owner whose claims need no signature now, if any.
 * @param isUpgraded the claims are for a store that earlier releases already refuse
 */
export function unsignedOwner(shell: MakeDeps, isUpgraded = false): PeerId | undefined {
  return isUpgraded || allNodesSupport(shell.core, 'unsigned-claims') ? sharedOwner(shell) : undefined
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
export function changeOf(shell: OwnerDeps, proof: Uint8Array): Change {
  return isUnsigned(proof) ? readUnsigned(proof, shell.network.id, sharedOwner(shell)) : changeOfClaim(proof)
}

/** A block's claims in a version that the peer reads. */
export function proofsFor(
  shell: MakeDeps,
  peer: PeerId,
  key: BlockKey,
  claims: readonly HeldClaim[]
): Uint8Array[] {
  const version = shell.core.membership.table.known.get(peer)?.member.version ?? ''
  const readsUnsigned = hasFeature(version, 'unsigned-claims')
  return claims.map(({ proof }) => {
    if (readsUnsigned || !isUnsigned(proof)) return proof
    return (signChange(changeOf(shell, proof), [key], shell.claimer.crypto).get(key) as HeldClaim).proof
  })
}
