/**
 * Fork resolution. A fork stays in a name's entry, and its blocks stay stored, until a later record lists it
 * in its metadata as resolved. Every record after that one inherits the list.
 */
import { CairnError } from '../../base/errors.ts'
import type { RefRecord } from './record.ts'
import { internalRefKind } from './system-names.ts'

/** Metadata key: hash prefixes of the resolved forks, the latest first, separated by spaces. */
export const RESOLVED_FORKS = 'resolved-forks'
const PREFIX_CHARS = 16
/** As many prefixes as fit a metadata value. */
const RESOLVED_MAX = 30

export function isResolvedFork({ metadata }: Pick<RefRecord, 'metadata'>, fork: { hash: string }): boolean {
  const resolved = metadata.find(({ key }) => key === RESOLVED_FORKS)?.value
  return resolved?.includes(fork.hash.slice(0, PREFIX_CHARS)) === true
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
  { metadata }: Pick<RefRecord, 'metadata'>,
  known: readonly { hash: string }[] = []
): boolean {
  const resolved = metadata.find(({ key }) => key === RESOLVED_FORKS)?.value.split(' ') ?? []
  return resolved.some(
    (hash) => !isResolvedFork(before, { hash }) && !known.some((fork) => fork.hash.startsWith(hash))
  )
}

/** The metadata of a record that resolves these forks in favour of the current state. */
export function resolvingForks(
  metadata: Readonly<Record<string, string>>,
  forks: readonly { hash: string }[]
): Record<string, string> {
  const earlier = metadata[RESOLVED_FORKS]?.split(' ') ?? []
  const all = [...forks.map(({ hash }) => hash.slice(0, PREFIX_CHARS)), ...earlier]
  return { ...metadata, [RESOLVED_FORKS]: all.slice(0, RESOLVED_MAX).join(' ') }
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
