/**
 * The description of what a record retains. The mark, the sweep, `status`, `whatif`, `recover`, `usage` and
 * `fsck` all walk these trees, so they cannot disagree on what is retained. It depends on no claim.
 */
import { digestRoots, type NameClaimer, type RetentionFields } from '../refs/rules/claims.ts'
import { facetsOf, recordType } from '../refs/rules/meaning.ts'
import type { RefRecord } from '../refs/rules/record.ts'
import { keptRoots } from '../refs/rules/retention.ts'
import type { Reach } from './fsck.ts'

type CidParser = Pick<NameClaimer, 'parseCid'>

export interface RetainedTree {
  readonly root: Uint8Array
  readonly reach: Reach
  /** A state, or the record of the digests of its files. */
  readonly content: 'state' | 'digests'
}

export interface Retention {
  readonly record: RefRecord
  readonly forks: readonly RefRecord[]
  /** A claim group only repeats the trees of its pins. Buckets and trash entries are names. */
  readonly kind: 'name' | 'pin' | 'claim-group'
  /** Whether a recovery has found lost blocks, and whether the user has accepted that loss. */
  readonly damage: 'none' | 'unaccepted' | 'accepted'
  /** Empty for a name that was removed and has no forks. */
  readonly trees: readonly RetainedTree[]
}

/** The states of one record and then their digest records, each newest first. */
export function treesOfRecord(record: RetentionFields, parser: CidParser): RetainedTree[] {
  const treesOf = (roots: readonly Uint8Array[], content: RetainedTree['content']) =>
    roots.map((root, age): RetainedTree => ({ root, reach: age === 0 ? 'current' : 'earlier', content }))
  return [...treesOf(keptRoots(record), 'state'), ...treesOf(digestRoots(record, parser).retained, 'digests')]
}

export function describeRetention(
  { record, forks }: Pick<Retention, 'record' | 'forks'>,
  parser: CidParser
): Retention {
  const ofForks = forks
    .flatMap((fork) => treesOfRecord(fork, parser))
    .map((tree): RetainedTree => ({ ...tree, reach: 'fork' }))
  const trees = [...treesOfRecord(record, parser), ...ofForks]
  return { record, forks, kind: kindOf(record), damage: damageOf(record), trees }
}

function kindOf(record: RefRecord): Retention['kind'] {
  const type = recordType(record)
  return type === 'claim-group' || type === 'pin' ? type : 'name'
}

/** A removal may copy the metadata of a damaged state. */
function damageOf(record: RefRecord): Retention['damage'] {
  return (record.root && facetsOf(record.metadata).damage) ?? 'none'
}
