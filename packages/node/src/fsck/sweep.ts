/**
 * One sweep, by the rules in `core/src/gc/leaks.ts`. It walks all retained trees, and then looks through this
 * node's index for live claims on blocks that the walk has not reached.
 */
import { randomInt } from 'node:crypto'
import { keyOf } from '@cairn/blocks'
import {
  CairnError,
  createKeyFilter,
  isLeakable,
  type KeyFilter,
  LEAKS_MAX,
  type Retention,
  SLOTS,
  type SweepHistory,
  wasSuspected
} from '@cairn/core'
import type { ScratchSet } from '@cairn/store'
import { changeOf, type MakeDeps } from '../blocks/claim-versions.ts'
import { blocksIn } from '../blocks/owners.ts'
import type { TreeWalkDeps } from '../blocks/tree-walk.ts'
import { rootsByReach } from '../claims/trees.ts'
import { FULL_DISK_ENTRIES_MAX, withScratchSet } from '../home/scratch.ts'
import { listRecords } from '../names/record-listing.ts'
import { type OwnKeysDeps, ownKey } from '../shell/own-keys.ts'
import type { Shell } from '../shell/shell.ts'
import { walkRetained } from './retained-walk.ts'
import { addLeak, createJudge, type FoundLeak, type SuspectsDeps, type UnreachedClaim } from './suspects.ts'

export type SweepDeps = SuspectsDeps & TreeWalkDeps & MakeDeps & OwnKeysDeps & Pick<Shell, 'home' | 'store'>

/** Claimants that one sweep suspects. The others wait for a later sweep. */
const SUSPECTS_MAX = 10_000

export interface SweepResult {
  readonly suspects: Map<string, number>
  /** The claims that the last sweep has suspected too. */
  readonly leaks: Map<string, FoundLeak>
  /** Likewise, the number of the user's claims that only `fsck --repair` may end. */
  orphans: number
  /** Whether it has read every name in full, and found nothing that a later sweep could end. */
  isClean: boolean
}

export async function runSweep(
  shell: SweepDeps,
  history: SweepHistory,
  signal: AbortSignal
): Promise<SweepResult> {
  const { names, unfolded } = await listRecords(shell, undefined, { currentOnly: true })
  const { reached, unreadable } = await walkAll(shell, names, signal)
  const result: SweepResult = {
    suspects: new Map(),
    leaks: new Map(),
    orphans: 0,
    isClean: unreadable.size === 0 && unfolded.length === 0
  }
  const judge = createJudge(shell, names, async (key, claimant) => {
    const claim = (await shell.store.known(key))?.claims.find((one) => one.claimant === claimant)
    return claim && changeOf(shell, claim.proof)
  })
  let leaked = 0
  for await (const unreached of unreachedClaims(shell, reached, signal)) {
    const suspect = await judge(unreached)
    if (suspect === 'unknown') {
      result.isClean = false
      continue
    }
    const { register, claim, name, kind } = suspect
    if (kind === undefined || (name !== undefined && unreadable.has(name.record.id))) continue
    if (kind !== 'orphaned') result.isClean = false
    else if (ownKey(shell, claim.owner) === undefined) continue
    const { claimant, sequence } = register
    if (result.suspects.has(claimant) || result.suspects.size < SUSPECTS_MAX)
      result.suspects.set(claimant, Math.max(sequence, result.suspects.get(claimant) ?? 0))
    if (!wasSuspected(history, register)) continue
    if (kind === 'orphaned') result.orphans++
    else if (++leaked <= LEAKS_MAX) addLeak(result.leaks, suspect, kind)
  }
  return result
}

/** Returns the retained blocks, and the ids of the names that may retain others. */
async function walkAll(shell: SweepDeps, names: readonly Retention[], signal: AbortSignal) {
  const reached = createKeyFilter(randomInt(2 ** 31))
  const unreadable = new Set<string>()
  const walkNames = async (visited: ScratchSet): Promise<void> => {
    const walk = { shell, signal, visited, generation: 0 }
    for (const name of names) {
      try {
        const folders = await walkRetained(walk, rootsByReach(name), (blocks) => {
          for (const { cid } of blocks) reached.add(keyOf(cid))
        })
        if (folders.length > 0 && name.damage !== 'accepted') unreadable.add(name.record.id)
      } catch (error) {
        if (signal.aborted || !CairnError.is(error)) throw error
        unreadable.add(name.record.id)
        walk.generation++ // some visited nodes have not been read
      }
    }
  }
  await withScratchSet(shell.home.path, walkNames, FULL_DISK_ENTRIES_MAX)
  return { reached, unreadable }
}

async function* unreachedClaims(
  { store }: SweepDeps,
  reached: KeyFilter,
  signal: AbortSignal
): AsyncGenerator<UnreachedClaim, void> {
  for await (const heads of blocksIn(store, 0, SLOTS)) {
    signal.throwIfAborted()
    for (const { key, claims } of heads) {
      if (reached.mayHave(key)) continue
      for (const register of claims) if (isLeakable(register)) yield { key, register }
    }
  }
}
