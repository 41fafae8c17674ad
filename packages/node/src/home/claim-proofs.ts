/**
 * Proofs of claims that the disk has lost. What names and pins keep is claimed with a key that this node has:
 * in a private network every member has it. So the claim is signed again. A node that is alone would lose the
 * block otherwise, though its bytes are there.
 */
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import {
  adoptedUploads,
  type BlockKey,
  CairnError,
  type Change,
  claimantOf,
  type HeldClaim,
  recordsInState,
  signChange
} from '@cairn/core'
import { type Claimer, claimerOf } from './claim-signer.ts'
import { type Identity, verifier } from './identity.ts'
import type { Network } from './network.ts'
import { readJournals } from './ref-journal.ts'

/** Names on disk are read again no more often, ms, for a claim that none of them explains. */
const READ_MS = 5_000

type Claimant = Pick<Change, 'kind' | 'id'>

/** For the store of this home: the proof, or undefined where no name on this disk claims so. */
export function proverOf(home: string, network: Network, identity: Identity) {
  let signing: Promise<{ claimer: Claimer; claimants: Map<string, Claimant> }> | undefined
  let readMs = 0
  return async (key: BlockKey, claim: Omit<HeldClaim, 'proof'>): Promise<Uint8Array | undefined> => {
    if (signing === undefined || performance.now() > readMs + READ_MS) {
      readMs = performance.now()
      signing = claimantsIn(join(home, 'refs'), network, identity)
    }
    const { claimer, claimants } = await signing
    const known = claimants.get(claim.claimant)
    if (known === undefined) return undefined
    const { sequence, live, replicas } = claim
    const change = { ...known, network: network.id, owner: claimer.id, sequence, live, replicas }
    return signChange({ ...change, lifetimeMs: 0 }, [key], claimer.crypto).get(key)?.proof
  }
}

/** Who may claim by the names on disk: the names, and uploads whose claims they took over. */
async function claimantsIn(directory: string, network: Network, identity: Identity) {
  const claimer = await claimerOf(network, identity)
  const claimants = new Map<string, Claimant>()
  const add = (claimant: Claimant): void => {
    claimants.set(claimantOf({ ...claimant, owner: claimer.id }, claimer.crypto.sha256), claimant)
  }
  const addAll = (state: Uint8Array): void => {
    for (const record of recordsIn(state, network.id)) {
      add({ kind: 'ref', id: record.id })
      const { uploads, past } = adoptedUploads(record, claimer.id)
      for (const id of [...uploads, ...past]) add({ kind: 'upload', id })
    }
  }
  for (const name of await readdir(directory)) {
    if (name.endsWith('.ref')) addAll(await readFile(join(directory, name)))
  }
  for (const state of (await readJournals(directory)).values()) addAll(state)
  return { claimer, claimants }
}

/** None in a damaged file: whoever opens it for its votes tells of that. */
function recordsIn(state: Uint8Array, network: string) {
  try {
    return recordsInState(state, network, verifier())
  } catch (error) {
    if (CairnError.is(error)) return []
    throw error
  }
}
