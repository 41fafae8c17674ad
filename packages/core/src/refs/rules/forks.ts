/**
 * Fork resolution. A fork stays in a name's entry, and its blocks stay stored, until a later record lists it
 * in its metadata as resolved. Every record after that one inherits the list.
 */
import { CairnError } from '../../base/errors.ts'
import type { ResolvedFork } from './fields.ts'
import { facetsOf, recordType } from './meaning.ts'
import { haveSameFields, type Metadata, withFields } from './metadata.ts'
import type { RefRecord } from './record.ts'
import { branchOf } from './recoveries.ts'
import { internalRefKind } from './system-names.ts'

/** The part of a fork's hash by which a record lists it. */
const PREFIX_CHARS = 16
/** As many prefixes and positions as fit a metadata value. */
const RESOLVED_MAX = 30

/** A fork's record, or its view in the API. The hash alone leaves its earlier records unresolved. */
interface ForkView {
  readonly hash: string
  readonly epoch?: number
  readonly sequence?: number
  readonly metadata?: Metadata
}

function resolvedIn({ metadata }: { metadata: Metadata }): readonly ResolvedFork[] {
  return facetsOf(metadata).resolvedForks ?? []
}

export function isResolvedFork(record: Pick<RefRecord, 'metadata'>, fork: { hash: string }): boolean {
  const prefix = fork.hash.slice(0, PREFIX_CHARS)
  return resolvedIn(record).some((one) => one.type === 'record' && one.hashPrefix.startsWith(prefix))
}

/** Whether a resolved fork descends from the record, which a node that was off may still have. */
export function precedesResolvedFork(best: RefRecord, record: RefRecord): boolean {
  // Separate creations of a ref share the first branch. They fork pins, and names without a recovery.
  if (best.epoch === 0 || recordType(best) === 'pin') return false
  return resolvedIn(best).some(
    (one) => one.type === 'position' && one.branch === branchOf(record) && record.sequence < one.sequence
  )
}

/**
 * Whether the record is another pin than `best`, although both have one ref and one root. Nodes that are
 * apart choose the same ref for the first pin of a root. Only a removal frees that ref for another title.
 */
export function isOtherPin(record: RefRecord, best: RefRecord): boolean {
  if (record.root === undefined || recordType(record) !== 'pin' || recordType(best) !== 'pin') return false
  const since = best.history.filter(({ sequence }) => sequence >= record.sequence)
  const isComplete = since.some(({ sequence }) => sequence === record.sequence)
  const isRetitled = !haveSameFields(record.metadata, best.metadata, 'title')
  return isRetitled && isComplete && since.every(({ root }) => root !== undefined)
}

/** Whether the side of this fork has itself replaced it, by another of these records. */
export function isSupersededFork({ sequence, root }: RefRecord, forks: readonly RefRecord[]): boolean {
  return forks.some(({ history }) =>
    history.some((past) => past.sequence === sequence && past.root?.join() === root?.join())
  )
}

/** Whether the record resolves a fork that its predecessor has not resolved, and that is none of `known`. */
export function resolvesOtherForks(
  before: Pick<RefRecord, 'metadata'>,
  next: Pick<RefRecord, 'metadata'>,
  known: readonly { hash: string }[] = []
): boolean {
  const hashes = resolvedIn(next).flatMap((one) => (one.type === 'record' ? one.hashPrefix : []))
  return hashes.some(
    (hash) => !isResolvedFork(before, { hash }) && !known.some((fork) => fork.hash.startsWith(hash))
  )
}

/** The metadata of a record that resolves these forks in favour of the current state. */
export function resolvingForks(
  metadata: Readonly<Record<string, string>>,
  forks: readonly ForkView[]
): Record<string, string> {
  const all = [
    ...forks.map(({ hash }) => ({ type: 'record', hashPrefix: hash.slice(0, PREFIX_CHARS) }) as const),
    ...forks.flatMap(positionOf),
    ...resolvedIn({ metadata })
  ]
  return withFields(metadata, { resolvedForks: all.slice(0, RESOLVED_MAX) })
}

function positionOf({ epoch, sequence, metadata = {} }: ForkView): ResolvedFork[] {
  if (epoch === undefined || sequence === undefined) return []
  const branch = branchOf({ epoch, metadata })
  return branch === undefined ? [] : [{ type: 'position', branch, sequence }]
}

/** Only a merge may resolve the fork of an internal ref. @throws CairnError BAD_REQUEST */
export function checkInternalForksRetained(
  before: Pick<RefRecord, 'metadata'> | undefined,
  next: Pick<RefRecord, 'name' | 'metadata'>
): void {
  const { name } = next
  if (before === undefined || internalRefKind(name) === undefined || !resolvesOtherForks(before, next)) return
  throw new CairnError('BAD_REQUEST', `nothing was discarded: Cairn merges the versions of ${name} itself`, {
    hint: 'cairn status shows whether the merge is pending'
  })
}
