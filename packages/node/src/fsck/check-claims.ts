/**
 * The second half of `fsck`: a sweep of the claims on all nodes. The weekly sweep waits a day until it
 * believes a suspect. This one has the nodes finish their releases and name the claimants that they still
 * use. It then looks the claim up again, and finally reads its name again.
 */
import { type BlockKey, CairnError, isLeakable, type Retention, refId } from '@cairn/core'
import { hex } from '../blocks/tree-walk.ts'
import { claimantsOf, mayHaveReleased, type ReadName, refreshName } from '../claims/checked-names.ts'
import { ownKeyIds, sharesClaims } from '../shell/own-keys.ts'
import type { Shell } from '../shell/shell.ts'
import { type Check, ENTRY, LOOKUP_BLOCKS, RELEASE_MS } from './check.ts'
import type { StoredBlock } from './cluster.ts'
import { handOver, type LeakHandoverDeps } from './leak-handover.ts'
import { endOrphans, type OrphansDeps } from './orphans.ts'
import {
  addLeak,
  createJudge,
  type FoundLeak,
  inBatches,
  type Judge,
  type Suspect,
  type UnreachedClaim
} from './suspects.ts'

export type CheckClaimsDeps = LeakHandoverDeps & OrphansDeps & Pick<Shell, 'crypto' | 'locks'>

/** Hexadecimal digits of a claimant and of a sequence in the entry of a suspect. */
const CLAIMANT_DIGITS = 66
const SEQUENCE_DIGITS = 14

interface ClaimCheck extends Check<CheckClaimsDeps> {
  readonly judge: Judge
  /** The claimants that a write or a collection was still using after the scan. */
  readonly inUse: ReadonlySet<string>
  readonly lockedGroups: ReadonlySet<string>
  /** The names of suspects, by id. */
  readonly states: Map<string, ReadName>
}

export async function checkClaims(run: Check<CheckClaimsDeps>): Promise<void> {
  const { shell, cluster, set, signal } = run
  for await (const blocks of cluster.scan()) {
    await set.add((await unreachedAmong(run, blocks)).map(entryOf))
    run.progress('scan', blocks.length)
  }
  const sources = { changeBehind: cluster.changeBehind, listAll: () => cluster.listNames(signal) }
  let released: ReadonlySet<string> | undefined
  for await (const batch of inBatches(scannedSuspects(run))) {
    // The listing comes second, and so finds the pins that have adopted an upload which is no longer in use.
    released ??= (await cluster.release(RELEASE_MS)).inUse
    const judge = await createJudge(shell, batch, sources)
    const check: ClaimCheck = {
      ...run,
      judge,
      inUse: released.union(await uncheckedClaimants(run, judge.names)),
      lockedGroups: await lockedGroupsOf(shell),
      states: new Map()
    }
    while (batch.length > 0) {
      const some = batch.splice(0, LOOKUP_BLOCKS)
      await confirm(check, some)
      run.progress('compare', some.length)
    }
  }
}

async function* scannedSuspects({ set }: Check<CheckClaimsDeps>): AsyncGenerator<UnreachedClaim, void> {
  for await (const entries of set.scan(ENTRY.suspect)) yield* entries.map(parseEntry)
}

/** The live claims on blocks that none of their claimant's names retains. */
async function unreachedAmong(
  { set, generations }: Check<CheckClaimsDeps>,
  blocks: readonly StoredBlock[]
): Promise<UnreachedClaim[]> {
  const live = blocks.flatMap(({ key, claims }) =>
    claims.filter(isLeakable).map((register) => ({ key, register }))
  )
  const lookups = live.flatMap((claim) => {
    const { claimant } = claim.register
    const walks = [...(generations.get(claimant) ?? [])].map((one) => ENTRY.reached + hex(one, 8))
    return [ENTRY.pinned + claimant, ...walks].map((prefix) => ({ claim, entry: prefix + claim.key }))
  })
  const isReached = await set.has(lookups.map(({ entry }) => entry))
  const reached = new Set(lookups.filter((_, i) => isReached[i]).map(({ claim }) => claim))
  return live.filter((claim) => !reached.has(claim))
}

function entryOf({ key, register }: UnreachedClaim): string {
  return ENTRY.suspect + register.claimant + hex(register.sequence, SEQUENCE_DIGITS) + key
}

function parseEntry(entry: string): UnreachedClaim {
  const claimant = entry.slice(ENTRY.suspect.length, ENTRY.suspect.length + CLAIMANT_DIGITS)
  const rest = entry.slice(ENTRY.suspect.length + CLAIMANT_DIGITS)
  const sequence = Number.parseInt(rest.slice(0, SEQUENCE_DIGITS), 16)
  return { key: rest.slice(SEQUENCE_DIGITS) as BlockKey, register: { claimant, sequence, live: true } }
}

/** The claimants of the records that are newer than the walk, which says nothing about their blocks. */
async function uncheckedClaimants(
  { shell, set, tally }: Check<CheckClaimsDeps>,
  names: readonly Retention[]
): Promise<Set<string>> {
  const isChecked = await set.has(names.map(({ record }) => ENTRY.checked + record.hash))
  const unchecked = names.filter((_, i) => !isChecked[i])
  for (const { record } of unchecked) tally.addState({ record, state: 'changed' })
  return new Set(unchecked.flatMap(({ record }) => claimantsOf(shell, record, ownKeyIds(shell)).all))
}

/** Confirms or dismisses suspects, counts them, and ends the leaked ones. */
async function confirm(check: ClaimCheck, scanned: readonly UnreachedClaim[]): Promise<void> {
  const { shell, cluster, set, tally } = check
  const suspects = await judgeAgain(check, scanned)
  const states = new Set(suspects.flatMap(({ name }) => (name === undefined ? [] : stateOf(check, name))))
  for (const name of states.values().filter(({ state }) => state === 'stable')) {
    await refreshName(shell, name)
    tally.addState(name)
  }
  const hasGaps = cluster.gaps().length + tally.nameGaps().length > 0
  // A leaked claim may be all that protects a block whose own claim could not be made.
  const isUnprotected = await set.has(suspects.map(({ key }) => ENTRY.unprotected + key))
  const leaks = new Map<string, FoundLeak>()
  for (const [i, suspect] of suspects.entries()) {
    const { key, claim, name, kind } = suspect
    if (kind === undefined || isPending(check, suspect)) tally.counts.pending++
    else if (hasGaps) tally.counts.unverified++
    else {
      tally.add('leaked', kind === 'orphaned' && claim.kind === 'ref' ? undefined : name?.record, key)
      if (check.isRepairing && !isUnprotected[i]) addLeak(leaks, suspect, kind)
    }
  }
  for (const leak of leaks.values()) await tally.repair(leak.keys.length, () => endLeak(shell, leak))
}

/** The claims that are still as the scan has seen them. */
async function judgeAgain(check: ClaimCheck, scanned: readonly UnreachedClaim[]): Promise<Suspect[]> {
  const { shell, cluster, tally, judge } = check
  const stored = await cluster.lookUp([...new Set(scanned.map(({ key }) => key))])
  const suspects: Suspect[] = []
  for (const unreached of scanned) {
    const { claimant, sequence } = unreached.register
    const now = stored.get(unreached.key)?.claims.find((one) => one.claimant === claimant)
    // A claim that is newer than the scan may also be newer than the list of claimants in use.
    if (now?.live !== true || now.sequence !== sequence) continue
    const suspect = await judge.suspectOf(unreached)
    // Among friends the names of other keys are not checked, and neither are the claims made for them.
    if (suspect === 'unknown') tally.counts.pending += shell.claimer.shared ? 1 : 0
    else if (sharesClaims(shell, suspect.name?.record.owner ?? suspect.claim.owner)) suspects.push(suspect)
  }
  return suspects
}

/** Whether a write, a collection or a lock explains the claim. */
function isPending(check: ClaimCheck, { register, claim, name, kind }: Suspect): boolean {
  // The claims of a lost claim group may be all that keeps the locked states of a backup replicated.
  if (kind === 'orphaned' && check.lockedGroups.has(claim.id)) return true
  return check.inUse.has(register.claimant) || (name !== undefined && mayHaveReleased(stateOf(check, name)))
}

/** The ids of the claim groups in which the user has locked states. */
async function lockedGroupsOf(shell: CheckClaimsDeps): Promise<Set<string>> {
  await shell.locks.sync()
  const idsOf = (name: string) => ownKeyIds(shell).map((owner) => refId({ owner, name }, shell.crypto.sha256))
  return new Set(shell.locks.lockedGroups().flatMap(idsOf))
}

function stateOf({ states }: ClaimCheck, name: Retention): ReadName {
  const state = states.get(name.record.id) ?? { ...name, state: 'stable' }
  states.set(name.record.id, state)
  return state
}

async function endLeak(shell: CheckClaimsDeps, leak: FoundLeak): Promise<void> {
  if (leak.kind === 'orphaned') return await endOrphans(shell, leak)
  await handOver(shell, leak)
  if (leak.keys.length > 0)
    throw new CairnError('BUSY', 'a name with leaked claims is being updated or collected')
}
