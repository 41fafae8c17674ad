/**
 * One sweep, by the rules in `core/src/gc/leaks.ts`. It walks all retained trees, and then looks through this
 * node's index for live claims on blocks that the walk has not reached. It keeps no record of the walk, so it
 * finds those behind such claims in a further listing, and walks what they have added since.
 */
import { randomInt } from 'node:crypto'
import { keyOf } from '@cairn/blocks'
import {
  type BlockKey,
  CairnError,
  createKeyFilter,
  isLeakable,
  isPooledClaim,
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
import { ALL_KEYS, listRecords, type RecordListingDeps } from '../names/record-listing.ts'
import { type OwnKeysDeps, ownKey } from '../shell/own-keys.ts'
import type { Shell } from '../shell/shell.ts'
import { type RetainedWalk, type UnreadableFolder, walkRetained } from './retained-walk.ts'
import {
  addLeak,
  createJudge,
  type FoundLeak,
  inBatches,
  type SuspectsDeps,
  type UnreachedClaim
} from './suspects.ts'

export type SweepDeps = SuspectsDeps &
  RecordListingDeps &
  TreeWalkDeps &
  MakeDeps &
  OwnKeysDeps &
  Pick<Shell, 'home' | 'store'>

/** Claimants that one sweep suspects. The others wait for a later sweep. */
const SUSPECTS_MAX = 10_000
/** Prefix of the unreadable names in the scratch set. The visited nodes have lower ones. */
const UNREADABLE = 'f0'

export interface SweepResult {
  readonly suspects: Map<string, number>
  /** The claims that the last sweep has suspected too. */
  readonly leaks: Map<string, FoundLeak>
  /** Likewise, the number of the user's claims that only `fsck --repair` may end. */
  orphans: number
  /** The unreached blocks with a pooled claim, by claimant. At most `LEAKS_MAX` of each. */
  readonly pooled: Map<string, BlockKey[]>
  /** Whether it has read every name in full, and found nothing that a later sweep could end. */
  isClean: boolean
}

interface Sweep extends RetainedWalk {
  readonly shell: SweepDeps
  readonly history: SweepHistory
  readonly reached: KeyFilter
  readonly result: SweepResult
  /** The claims in `result.leaks`. */
  leaked: number
}

export function runSweep(shell: SweepDeps, history: SweepHistory, signal: AbortSignal): Promise<SweepResult> {
  const sweepWith = async (visited: ScratchSet): Promise<SweepResult> => {
    const reached = createKeyFilter(randomInt(2 ** 31))
    const result: SweepResult = {
      suspects: new Map(),
      leaks: new Map(),
      orphans: 0,
      pooled: new Map(),
      isClean: true
    }
    const sweep: Sweep = { shell, signal, visited, generation: 0, history, reached, result, leaked: 0 }
    for await (const { names, unfolded } of listRecords(shell, { signal })) {
      if (unfolded.length > 0) result.isClean = false
      await walkNames(sweep, names)
    }
    for await (const batch of inBatches(unreachedClaims(sweep))) {
      if (result.suspects.size >= SUSPECTS_MAX) {
        result.isClean = false
        break
      }
      await judgeBatch(sweep, batch)
    }
    return result
  }
  return withScratchSet(shell.home.path, sweepWith, FULL_DISK_ENTRIES_MAX)
}

/** Adds the retained blocks to the filter, and notes the names that may retain others. */
async function walkNames(sweep: Sweep, names: readonly Retention[]): Promise<void> {
  const { signal, visited, reached, result } = sweep
  const addUnreadable = ({ record }: Retention): Promise<void> => {
    result.isClean = false
    return visited.add([UNREADABLE + record.id])
  }
  for (const name of names) {
    let folders: readonly UnreadableFolder[]
    try {
      folders = await walkRetained(sweep, rootsByReach(name), (blocks) => {
        for (const { cid } of blocks) reached.add(keyOf(cid))
      })
    } catch (error) {
      if (signal.aborted || !CairnError.is(error)) throw error
      await addUnreadable(name)
      sweep.generation++ // some visited nodes have not been read
      continue
    }
    if (folders.length > 0 && name.damage !== 'accepted') await addUnreadable(name)
  }
}

async function judgeBatch(sweep: Sweep, batch: readonly UnreachedClaim[]): Promise<void> {
  const { shell, signal, visited, history, reached, result } = sweep
  const judge = await createJudge(shell, batch, {
    async changeBehind(key, claimant) {
      const claim = (await shell.store.known(key))?.claims.find((one) => one.claimant === claimant)
      return claim && changeOf(shell, claim.proof)
    },
    listAll: () => listRecords(shell, { keys: ALL_KEYS, signal })
  })
  await walkNames(sweep, judge.names)
  const ids = judge.names.map(({ record }) => record.id)
  const isUnreadable = await visited.has(ids.map((id) => UNREADABLE + id))
  const unreadable = new Set(ids.filter((_, i) => isUnreadable[i]))
  for (const unreached of batch.filter(({ key }) => !reached.mayHave(key))) {
    const suspect = await judge.suspectOf(unreached)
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
    else if (++sweep.leaked <= LEAKS_MAX) addLeak(result.leaks, suspect, kind)
  }
}

/** Yields the claims that may have leaked, and notes the pooled ones in the result. */
async function* unreachedClaims({
  shell,
  reached,
  signal,
  result
}: Sweep): AsyncGenerator<UnreachedClaim, void> {
  for await (const heads of blocksIn(shell.store, 0, SLOTS)) {
    signal.throwIfAborted()
    for (const { key, claims } of heads) {
      if (reached.mayHave(key)) continue
      for (const register of claims) {
        if (isLeakable(register)) yield { key, register }
        else if (register.live && isPooledClaim(register)) {
          const keys = result.pooled.getOrInsert(register.claimant, [])
          if (keys.length < LEAKS_MAX) keys.push(key)
        }
      }
    }
  }
}
