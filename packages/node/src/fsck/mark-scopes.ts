/**
 * The scopes of a mark: which records can keep which blocks. Where all nodes have one owner, any record keeps
 * any block. Among friends only the records of a person who has once claimed the block keep it, so no member
 * can stop the deletion of another's data, by absence or by a record that points to it.
 */

import { type Candidates, claimantOf, type PeerId, type RefRecord } from '@cairn/core'
import type { StateLock } from '../api/locks.ts'
import { ownerOf } from '../blocks/owners.ts'
import type { Shell } from '../shell/shell.ts'

export type MarkScopesDeps = Pick<
  Shell,
  'store' | 'claimer' | 'crypto' | 'quotas' | 'privateNetwork' | 'locks'
>

export interface MarkScope {
  /** The keys that sign the claims of these records. Among friends, they are the nodes of one person. */
  readonly signers: readonly PeerId[]
  readonly candidates: Candidates
  includes(record: RefRecord): boolean
  /** The states that the person's keys cannot release, even if all of them are expelled. */
  locks(): readonly StateLock[]
}

export async function scopesOf(shell: MarkScopesDeps, candidates: Candidates): Promise<MarkScope[]> {
  const { claimer, crypto, quotas } = shell
  if (claimer.shared) return [{ signers: [claimer.id], candidates, includes: () => true, locks: () => [] }]

  const signerOf = new Map<string, PeerId>()
  const persons = new Map<string, Pick<MarkScope, 'signers' | 'candidates'>>()
  for (const [key, candidate] of candidates) {
    for (const { claimant } of candidate.claims) {
      const signer = signerOf.get(claimant) ?? (await ownerOf(shell.store, claimant, key))
      if (signer === undefined) continue // the block and its claims are gone
      signerOf.set(claimant, signer)
      const signers = quotas?.nodesOfPerson(signer) ?? [signer]
      const person = persons.get(signers.join()) ?? { signers, candidates: new Map() }
      persons.set(signers.join(), person)
      person.candidates.set(key, candidate)
    }
  }
  // A name with a key of its own belongs to the node through which it was stored.
  const belongsTo = ({ id, owner }: RefRecord, signer: PeerId): boolean =>
    owner === signer || signerOf.has(claimantOf({ kind: 'ref', owner: signer, id }, crypto.sha256))
  const expelled = expelledNodes(shell)
  return [...persons.values()].map(({ signers, candidates }) => {
    const isExpelled = signers.every((signer) => expelled.has(signer))
    return {
      signers,
      candidates,
      includes: (record) => !isExpelled && signers.some((signer) => belongsTo(record, signer)),
      locks: () => shell.locks.of(signers)
    }
  })
}

function expelledNodes({ privateNetwork }: MarkScopesDeps): Set<PeerId | undefined> {
  return new Set(privateNetwork?.gatekeeper.admission().ledger.rotations.map(({ body }) => body.target))
}
