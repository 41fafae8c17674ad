/**
 * The recoveries that a record descends from. Two sides of a partition can each recover a name into the same
 * epoch, and then ranks no longer tell an ancestor from a fork. So each recovery leaves a random id in the
 * metadata, which all later records inherit.
 */
import type { RefBody, RefMetadata } from './record.ts'

/** Metadata key: `EPOCH:SEQUENCE:ID` for each recovery, the earliest first, separated by spaces. */
export const RECOVERIES = 'recovered.epochs'
/** As many recoveries as fit a metadata value. */
const RECOVERIES_MAX = 12
/** The branch of the records before any recovery. */
const FIRST_BRANCH = '0'

type Lineage = Pick<RefBody, 'epoch' | 'since' | 'sequence' | 'metadata'>

const entriesOf = (metadata: RefMetadata): string[] =>
  metadata.find(({ key }) => key === RECOVERIES)?.value.split(' ') ?? []

function recoveriesOf({
  metadata
}: Pick<RefBody, 'metadata'>): { epoch: number; since: number; id: string | undefined }[] {
  return entriesOf(metadata).map((entry) => {
    const [epoch, since, id] = entry.split(':')
    return { epoch: Number(epoch), since: Number(since), id }
  })
}

/** The predecessor's metadata, with one more recovery. */
export function withRecovery(
  metadata: RefMetadata,
  { epoch, since, id }: { epoch: number; since: number; id: string }
): RefMetadata {
  const value = [...entriesOf(metadata), `${epoch}:${since}:${id}`].slice(-RECOVERIES_MAX).join(' ')
  return [...metadata.filter(({ key }) => key !== RECOVERIES), { key: RECOVERIES, value }]
}

/**
 * An id that the records of one branch share, from a recovery up to the next. Of two such records, the lower
 * is an ancestor of the higher. Undefined after a recovery without an id.
 */
export function branchOf(record: Pick<RefBody, 'epoch' | 'metadata'>): string | undefined {
  return record.epoch === 0
    ? FIRST_BRANCH
    : recoveriesOf(record).find(({ epoch }) => epoch === record.epoch)?.id
}

/** Whether their recoveries prove that `best` does not descend from the record, which ranks lower. */
export function hasDiverged(record: Lineage, best: Lineage): boolean {
  if (best.epoch === 0) return false
  if (record.epoch === best.epoch && record.since !== best.since) return true
  const own = recoveriesOf(record)
  return recoveriesOf(best).some(({ epoch, since, id }) =>
    epoch > record.epoch ? record.sequence >= since : own.some((one) => one.epoch === epoch && one.id !== id)
  )
}
