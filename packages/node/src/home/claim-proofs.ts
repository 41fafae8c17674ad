/**
 * Recovery of claim proofs lost to disk damage. Names and pins claim blocks with a key that this node has (in
 * a private network, every node has it), so the claim can be signed again. Otherwise a single node would lose
 * a block whose bytes are intact. A claim has only the hash of its claimant, so all refs are read to find it.
 */
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import {
  adoptedUploads,
  type BlockKey,
  CairnError,
  claimantOf,
  type HeldClaim,
  type RefRecord,
  recordsInState,
  signChange
} from '@cairn/core'
import type { SortedTable } from '@cairn/store'
import { pauseAfter } from '../base/duty-cycle.ts'
import { readIfExists } from '../base/files.ts'
import { serialQueue } from '../base/serial-queue.ts'
import { endOf, STATE } from './archive-format.ts'
import { rowsBetween } from './archive-queries.ts'
import { ARCHIVE_FOLDER } from './archive-startup.ts'
import { openTable } from './archive-table.ts'
import { type Claimer, claimerOf } from './claim-signer.ts'
import { type Claimant, type ClaimantTable, createClaimantTable } from './claimant-table.ts'
import type { Identity } from './identity.ts'
import type { Network } from './network.ts'
import type { ArchiveStore } from './ref-archive.ts'
import { readJournals } from './ref-journal.ts'

/** Minimum interval between two scans of the refs on disk, ms. */
const READ_MS = 5_000
/** Archived states per read. */
const PAGE_ROWS = 256

export interface Prover {
  /** Yields undefined if no ref on this disk accounts for the claim. */
  prove(key: BlockKey, claim: Omit<HeldClaim, 'proof'>): Promise<Uint8Array | undefined>
  /**
   * The store opens before the refs, so until this call a scan opens the archive itself. LevelDB allows that
   * only once at a time.
   */
  openingRefs<T extends { archive: ArchiveStore }>(open: () => Promise<T>): Promise<T>
  close(): Promise<void>
}

export function createProver(home: string, network: Network, identity: Identity): Prover {
  const serial = serialQueue()
  let archive: ArchiveStore | undefined
  let scanned: { claimer: Claimer; claimants: ClaimantTable; untilMs: number } | undefined
  let isClosed = false

  const discard = async (): Promise<void> => {
    const claimants = scanned?.claimants
    scanned = undefined
    await claimants?.close()
  }
  const scan = async () => {
    await discard()
    const startedMs = performance.now()
    const claimer = await claimerOf(network, identity)
    const claimants = createClaimantTable(home)
    scanned = { claimer, claimants, untilMs: 0 }
    for await (const state of storedStates(join(home, 'refs'), archive)) {
      if (isClosed) throw new CairnError('UNREACHABLE', 'this node has stopped')
      await claimants.add(claimantsIn(state, network, claimer))
    }
    const nowMs = performance.now()
    scanned.untilMs = nowMs + Math.max(READ_MS, pauseAfter(nowMs - startedMs))
    return scanned
  }
  return {
    prove: (key, { claimant, sequence, live, replicas }) =>
      serial(async () => {
        const { claimer, claimants } = scanned && performance.now() < scanned.untilMs ? scanned : await scan()
        const known = claimants.get(claimant)
        if (known === undefined) return undefined
        const change = { ...known, network: network.id, owner: claimer.id, sequence, live, replicas }
        return signChange({ ...change, lifetimeMs: 0 }, [key], claimer.crypto).get(key)?.proof
      }),
    openingRefs: (open) =>
      serial(async () => {
        const opened = await open()
        ;({ archive } = opened)
        return opened
      }),
    close() {
      isClosed = true
      return serial(discard)
    }
  }
}

/** States move from the log to the files, and from both to the archive. In this order none is missed. */
async function* storedStates(
  directory: string,
  archive: ArchiveStore | undefined
): AsyncGenerator<Uint8Array> {
  yield* (await readJournals(directory)).values()
  for (const name of await readdir(directory)) {
    const state = name.endsWith('.ref') ? await readIfExists(join(directory, name)) : undefined
    if (state !== undefined) yield state
  }
  let own: SortedTable | undefined
  try {
    if (archive === undefined && (await readdir(directory)).includes(ARCHIVE_FOLDER))
      own = await openTable(join(directory, ARCHIVE_FOLDER), false)
    const table = own ?? archive?.table()
    if (table === undefined) return
    for await (const [, state] of rowsBetween(table, { gt: STATE, lt: endOf(STATE) }, PAGE_ROWS)) yield state
  } catch (error) {
    // As with a damaged file, the ref store reports it.
    if (!CairnError.is(error, 'STORE_DAMAGED')) throw error
  } finally {
    await own?.close()
  }
}

/** The possible claimants of a state, by their hashes: its ref, and the uploads whose claims it adopted. */
function claimantsIn(state: Uint8Array, network: Network, { id: owner, crypto }: Claimer) {
  const claimants = recordsIn(state, network, crypto).flatMap((record): Claimant[] => {
    const { uploads, past } = adoptedUploads(record, owner)
    return [
      { kind: 'ref', id: record.id },
      ...[...uploads, ...past].map((id) => ({ kind: 'upload' as const, id }))
    ]
  })
  return claimants.map((one) => [claimantOf({ ...one, owner }, crypto.sha256), one] as const)
}

/**
 * Returns no records for a state that cannot be decoded. Signatures are not verified: a damaged id has the
 * hash of no claimant.
 */
function recordsIn(state: Uint8Array, network: Network, { sha256 }: Claimer['crypto']): RefRecord[] {
  try {
    return recordsInState(state, network.id, { sha256, verify: () => true })
  } catch (error) {
    if (CairnError.is(error)) return []
    throw error
  }
}
