/**
 * Fork resolution. A fork stays in a name's entry, and its blocks stay stored, until a later record lists it
 * in its metadata as resolved. Every record after that one inherits the list.
 */
import { CairnError } from '../../base/errors.ts'
import { hasPinMark, type RefMetadata, type RefRecord } from './record.ts'
import { branchOf } from './recoveries.ts'
import { internalRefKind } from './system-names.ts'

/**
 * Metadata key: the resolved forks, the latest first, separated by spaces. Each has a prefix of its hash, and
 * may have its position as `BRANCH:SEQUENCE`, with the sequence in base 36.
 */
export const RESOLVED_FORKS = 'resolved-forks'
const PREFIX_CHARS = 16
const SEQUENCE_RADIX = 36
/** As many prefixes and positions as fit a metadata value. */
const RESOLVED_MAX = 30

/** A fork's record, or its view in the API. The hash alone leaves its earlier records unresolved. */
interface ForkView {
  readonly hash: string
  readonly epoch?: number
  readonly sequence?: number
  readonly metadata?: RefMetadata | Readonly<Record<string, string>>
}

const isPosition = (entry: string): boolean => entry.includes(':')

function resolvedIn({ metadata }: Pick<RefRecord, 'metadata'>): string[] {
  return metadata.find(({ key }) => key === RESOLVED_FORKS)?.value.split(' ') ?? []
}

export function isResolvedFork({ metadata }: Pick<RefRecord, 'metadata'>, fork: { hash: string }): boolean {
  const resolved = metadata.find(({ key }) => key === RESOLVED_FORKS)?.value
  return resolved?.includes(fork.hash.slice(0, PREFIX_CHARS)) === true
}

/** Whether a resolved fork descends from the record, which a node that was off may still have. */
export function precedesResolvedFork(best: RefRecord, record: RefRecord): boolean {
  // Separate creations of a ref share the first branch. They fork pins, and names without a recovery.
  if (best.epoch === 0 || hasPinMark(best.metadata)) return false
  const positions = resolvedIn(best).filter(isPosition)
  return positions.some((position) => {
    const [branch, sequence = ''] = position.split(':')
    return branch === branchOf(record) && record.sequence < Number.parseInt(sequence, SEQUENCE_RADIX)
  })
}

/**
 * Whether the record is another pin than `best`, although both have one ref and one root. Nodes that are
 * apart choose the same ref for the first pin of a root. Only a removal frees that ref for another title.
 */
export function isOtherPin(record: RefRecord, best: RefRecord): boolean {
  if (record.root === undefined || !hasPinMark(record.metadata) || !hasPinMark(best.metadata)) return false
  const titleOf = ({ metadata }: RefRecord) => metadata.find(({ key }) => key === 'title')?.value
  const since = best.history.filter(({ sequence }) => sequence >= record.sequence)
  const isComplete = since.some(({ sequence }) => sequence === record.sequence)
  return titleOf(record) !== titleOf(best) && isComplete && since.every(({ root }) => root !== undefined)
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
  const hashes = resolvedIn(next).filter((entry) => !isPosition(entry))
  return hashes.some(
    (hash) => !isResolvedFork(before, { hash }) && !known.some((fork) => fork.hash.startsWith(hash))
  )
}

/** The metadata of a record that resolves these forks in favour of the current state. */
export function resolvingForks(
  metadata: Readonly<Record<string, string>>,
  forks: readonly ForkView[]
): Record<string, string> {
  const earlier = metadata[RESOLVED_FORKS]?.split(' ') ?? []
  const all = [
    ...forks.map(({ hash }) => hash.slice(0, PREFIX_CHARS)),
    ...forks.flatMap(positionOf),
    ...earlier
  ]
  return { ...metadata, [RESOLVED_FORKS]: all.slice(0, RESOLVED_MAX).join(' ') }
}

function positionOf({ epoch, sequence, metadata = {} }: ForkView): string[] {
  if (epoch === undefined || sequence === undefined) return []
  const entries = Array.isArray(metadata)
    ? metadata
    : Object.entries(metadata).map(([key, value]) => ({ key, value }))
  const branch = branchOf({ epoch, metadata: entries })
  return branch === undefined ? [] : [`${branch}:${sequence.toString(SEQUENCE_RADIX)}`]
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
