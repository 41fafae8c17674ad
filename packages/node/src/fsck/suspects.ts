/**
 * The judge of the claims that a walk has not accounted for, in a sweep and in `fsck`. It finds the name or
 * pin behind each, and applies `core/src/gc/leaks.ts`. No index leads from an upload to its pin, so the
 * claims are judged in large batches, each with one pass over all records.
 */
import {
  adoptedUploads,
  type BlockKey,
  type Change,
  type Leak,
  type LeakedClaim,
  type LeakKind,
  leakKindOf,
  type Register,
  type Retention
} from '@cairn/core'
import { type NameReadDeps, readNameById } from '../claims/checked-names.ts'
import type { PeerClocksDeps } from '../health/peer-clocks.ts'
import type { ListedPage } from '../names/record-listing.ts'
import type { Shell } from '../shell/shell.ts'

export type SuspectsDeps = NameReadDeps & PeerClocksDeps & Pick<Shell, 'refs'>

/** Limits of a batch, which takes about 50 MB with the records behind it. */
const BATCH_CLAIMANTS_MAX = 10_000
const BATCH_CLAIMS_MAX = 131_072

export interface UnreachedClaim {
  readonly key: BlockKey
  readonly register: Register
}

export interface Suspect extends UnreachedClaim {
  readonly claim: LeakedClaim & Pick<Change, 'replicas'>
  /** Undefined if no node has a record for the claim. */
  readonly name: Retention | undefined
  /** Undefined if the claim must stay. */
  readonly kind: LeakKind | undefined
}

export interface FoundLeak extends Leak {
  readonly name: Retention | undefined
  readonly kind: LeakKind
  claim: Suspect['claim']
  keys: BlockKey[]
}

export interface Judge {
  /** The records behind the claims, as they are now. A verdict holds only for a record that was walked. */
  readonly names: readonly Retention[]
  /** `unknown`: the claim has gone, or its name has no quorum, or exists and was not listed. */
  suspectOf(unreached: UnreachedClaim): Promise<Suspect | 'unknown'>
}

export interface JudgeSources {
  /** Reads a claim's proof, because an index has only a hash of the claimant. */
  changeBehind(key: BlockKey, claimant: string): Promise<Change | undefined>
  /** Lists all records, including removals. */
  listAll(): AsyncIterable<Pick<ListedPage, 'names'>>
}

export async function* inBatches(
  claims: AsyncIterable<UnreachedClaim>
): AsyncGenerator<UnreachedClaim[], void> {
  let batch: UnreachedClaim[] = []
  const claimants = new Set<string>()
  for await (const claim of claims) {
    claimants.add(claim.register.claimant)
    if (batch.push(claim) < BATCH_CLAIMS_MAX && claimants.size < BATCH_CLAIMANTS_MAX) continue
    yield batch
    batch = []
    claimants.clear()
  }
  if (batch.length > 0) yield batch
}

export async function createJudge(
  shell: SuspectsDeps,
  batch: readonly UnreachedClaim[],
  { changeBehind, listAll }: JudgeSources
): Promise<Judge> {
  const changes = new Map<string, Change | undefined>()
  for (const { key, register } of batch) {
    const { claimant } = register
    if (!changes.has(claimant)) changes.set(claimant, await changeBehind(key, claimant))
  }
  const wanted = new Set([...changes.values()].flatMap((change) => (change ? sourceOf(change) : [])))
  const bySource = wanted.size === 0 ? new Map<string, Retention>() : await findRecords(listAll(), wanted)
  const findName = async (change: Change): Promise<Retention | undefined | 'unknown'> => {
    const listed = bySource.get(sourceOf(change))
    const isRetaining = listed !== undefined && listed.trees.length > 0
    return change.kind === 'ref' && !isRetaining ? await readUnlisted(shell, change.id) : listed
  }
  const found = new Map<string, ReturnType<typeof findName>>()
  return {
    names: [...new Set(bySource.values())],
    async suspectOf({ key, register }) {
      const change = changes.get(register.claimant)
      if (change === undefined) return 'unknown'
      const name = await found.getOrInsertComputed(register.claimant, () => findName(change))
      if (name === 'unknown') return 'unknown'
      const { kind, owner, id, replicas } = change
      const claim = { kind, owner, id, replicas, sequence: register.sequence }
      return { key, register, claim, name, kind: leakKindOf(claim, name) }
    }
  }
}

/** Joins the suspects of one claimant and kind into a leak, whose sequence is the highest among them. */
export function addLeak(leaks: Map<string, FoundLeak>, suspect: Suspect, kind: LeakKind): void {
  const { key, register, claim, name } = suspect
  const id = `${register.claimant} ${kind}`
  const leak = leaks.get(id) ?? { ref: name?.record.id ?? claim.id, name, kind, claim, keys: [] }
  if (claim.sequence > leak.claim.sequence) leak.claim = claim
  leak.keys.push(key)
  leaks.set(id, leak)
}

/** What a claim was made for: a ref, or an upload of its owner. */
function sourceOf({ kind, owner, id }: Pick<Change, 'kind' | 'owner' | 'id'>): string {
  return kind === 'ref' ? id : `${owner} ${id}`
}

/** The record of each wanted ref, and the pin that has taken over the claims of each wanted upload. */
async function findRecords(
  pages: ReturnType<JudgeSources['listAll']>,
  wanted: ReadonlySet<string>
): Promise<Map<string, Retention>> {
  const found = new Map<string, Retention>()
  for await (const { names } of pages) {
    for (const name of names) {
      const { id, owner } = name.record
      const { uploads, past } = adoptedUploads(name.record, owner)
      const ofUploads = [...uploads, ...past].map((upload) => sourceOf({ kind: 'upload', owner, id: upload }))
      for (const source of [id, ...ofUploads])
        if (wanted.has(source) && (name.trees.length > 0 || !found.has(source))) found.set(source, name)
    }
  }
  return found
}

/** An expired name is not listed, and a listed removal may have been followed by a later record. */
async function readUnlisted(shell: SuspectsDeps, id: string): Promise<Retention | undefined | 'unknown'> {
  const name = await readNameById(shell, id)
  if (name === undefined) return (await shell.refs.isAbsent(id)) ? undefined : 'unknown'
  return name.trees.length === 0 ? name : 'unknown'
}
