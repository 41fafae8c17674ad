/**
 * Recovery of claim proofs lost to disk damage. Names and pins claim blocks with a key that this node has (in
 * a private network, every node has it), so the claim can be signed again. Otherwise a single node would lose
 * a block whose bytes are intact.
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

/** Minimum interval between two scans of the refs on disk, ms. */
const READ_MS = 5_000

type Claimant = Pick<Change, 'kind' | 'id'>

/** Returns the store's prover. It yields undefined if no ref on this disk accounts for the claim. */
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

/** The possible claimants: the refs on disk, and the uploads whose claims they adopted. */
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

/** Returns no records for a damaged file. The ref store reports the damage when it opens the file. */
function recordsIn(state: Uint8Array, network: string) {
  try {
    return recordsInState(state, network, verifier())
  } catch (error) {
    if (CairnError.is(error)) return []
    throw error
  }
}
