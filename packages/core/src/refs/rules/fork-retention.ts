/**
 * Retention of the losing side of a fork. Both sides were acknowledged, so the side that an update gives up
 * is pinned for a while before that update is proposed.
 */
import { toHex } from '../../base/bytes.ts'
import { isResolvedFork, isSupersededFork } from './forks.ts'
import { fromRefName } from './name.ts'
import type { RefRecord } from './record.ts'
import { REPLACED_RETENTION_MS } from './replaced-versions.ts'
import { keptRoots } from './retention.ts'

/** The end of a pin's label. Its digits are the end of the root, which tells apart states of one sequence. */
const LABEL_SUFFIX = /(?<=\S)@fork-(\d+|log)-[0-9a-f]{6}$/
const LABEL_ROOT_BYTES = 3

/** A state of a name on the losing side of a fork. */
export interface ForkState extends Pick<RefRecord, 'name' | 'replicas' | 'lifetimeMs'> {
  readonly root: Uint8Array
  /** `log` for the writes to a bucket that no record contains. */
  readonly sequence: number | 'log'
}

/** The states that an update gives up: the forks that it resolves, and `best` if it adopts a fork. */
export function forkStatesToRetain(
  { best, forks }: { best: RefRecord; forks: readonly RefRecord[] },
  next: Pick<RefRecord, 'root' | 'history' | 'metadata'>
): ForkState[] {
  const resolved = forks.filter((fork) => isResolvedFork(next, fork) && !isSupersededFork(fork, forks))
  const isAdoption = next.root !== undefined && forks.some(({ root }) => isSameRoot(root, next.root))
  // An earlier state that both sides have in their history was written before they parted.
  const isShared = (root: Uint8Array) => next.history.some((past) => isSameRoot(past.root, root))
  const states = [
    ...resolved.flatMap((fork) => statesOf(fork).filter(({ root }, i) => i === 0 || !isShared(root))),
    ...(isAdoption ? statesOf(best).slice(0, 1) : [])
  ]
  return states.filter(({ root }) => !isSameRoot(root, next.root))
}

const isSameRoot = (a: Uint8Array | undefined, b: Uint8Array | undefined): boolean => a?.join() === b?.join()

/** The states that a record retains, its own first. */
function statesOf(record: RefRecord): ForkState[] {
  const { name, replicas, lifetimeMs } = record
  return keptRoots(record).map((root) => {
    const { sequence } = [record, ...record.history].find((one) => isSameRoot(one.root, root)) ?? record
    return { name, replicas, lifetimeMs, root, sequence }
  })
}

/** The label and lifetime of a state's pin. Content with a lifetime is not pinned for longer than that. */
export function forkPinTerms({ name, sequence, root, lifetimeMs }: ForkState) {
  return {
    name: `${fromRefName(name)}@fork-${sequence}-${toHex(root.subarray(-LABEL_ROOT_BYTES))}`,
    lifetimeMs: Math.min(lifetimeMs || REPLACED_RETENTION_MS, REPLACED_RETENTION_MS)
  }
}

/** Splits the label of a fork's pin into the forked name and the rest. Undefined for other labels. */
export function parseForkLabel(label = ''): { name: string; suffix: string } | undefined {
  const match = LABEL_SUFFIX.exec(label)
  return match === null ? undefined : { name: label.slice(0, match.index), suffix: match[0] }
}
