/**
 * The end of a log, by any node: seal enough members to meet every quorum, fold the longest replica, and
 * commit that root without the header. Compare-and-swap decides between concurrent attempts.
 */
import type { PeerId } from '../../base/block.ts'
import { CairnError } from '../../base/errors.ts'
import type { Task } from '../../base/task.ts'
import type { LogHeader } from '../../refs/rules/fields.ts'
import { facetsOf } from '../../refs/rules/meaning.ts'
import { withFields, withoutFields } from '../../refs/rules/metadata.ts'
import { fromRefName, refNameArgument } from '../../refs/rules/name.ts'
import { compareAndSwap } from '../compare-and-swap.ts'
import type { BucketMetadata, BucketRecord, LiveBucket } from '../ports.ts'
import { gather, QUORUM_MS, STRAGGLER_MS } from './calls.ts'
import { type LogEntry, type LogPorts, PIPELINE_ENTRIES_MAX } from './ports.ts'

interface SealReply<Changes> {
  readonly isIntact: boolean
  /** Undefined if the replica has dropped some, because a later record contains them. */
  readonly entries: LogEntry<Changes>[] | undefined
}

/**
 * Linearizable read of a record without a log. @throws TOO_FEW_REPLICAS
 * @param id closes only this log, so the record may name a later one
 */
export function* readClosed<Ref extends BucketRecord, Update, Changes>(
  ports: LogPorts<Ref, Update, Changes>,
  name: string,
  id?: string
): Task<Ref | undefined> {
  const { runtime, register } = ports
  const { ref } = yield* compareAndSwap<Ref | undefined, { ref: Ref | undefined }>(runtime, {
    read: () => register.read(name),
    isIdempotent: true,
    freesSpace: () => true, // the entries have been acknowledged, so a full cluster must take their index
    *attempt({ ref, full }) {
      const header = ref?.root === undefined ? undefined : facetsOf(ref.metadata).bucket?.log
      if (ref === undefined || header === undefined || header.id !== (id ?? header.id)) return { ref }
      const log = yield* sealLog(ports, name, header, ref.epoch > header.epoch)
      if (log === undefined) return undefined
      const { entries, inDoubt } = log
      const to = entries.length === 0 ? 'same' : yield* ports.fold(ref as LiveBucket<Ref>, entries, inDoubt)
      const metadata = withoutFields(metadataAfter(ref.metadata, entries), 'log')
      const proposal = {
        from: ref,
        metadata,
        reserve: full !== undefined,
        isMaintenance: entries.length === 0
      }
      return { ref: yield* register.swap(name, { ...proposal, to }) }
    }
  })
  return ref
}

export function metadataAfter(
  metadata: BucketMetadata,
  entries: readonly LogEntry<unknown>[]
): BucketMetadata {
  const last = entries.at(-1)
  return last === undefined ? metadata : withFields(metadata, { dedup: last.dedup })
}

/**
 * The entries after the header's, which include every committed one. Undefined if the header is outdated.
 * @param isRecovery the missing members are lost for good
 */
export function* sealLog<Ref extends BucketRecord, Update, Changes>(
  ports: LogPorts<Ref, Update, Changes>,
  name: string,
  { id, folded, members, quorum }: LogHeader,
  isRecovery: boolean
): Task<{ entries: LogEntry<Changes>[]; inDoubt: number } | undefined> {
  // If too many members have lost state, the bucket continues from what they have left.
  const isEnough = (answers: ReadonlyMap<PeerId, SealReply<Changes>>): boolean =>
    answers.size === members.length ||
    [...answers.values()].filter(({ isIntact }) => isIntact).length > members.length - quorum
  function* call(peer: PeerId): Task<SealReply<Changes> | undefined> {
    for (const entries: LogEntry<Changes>[] = []; ;) {
      const after = folded + entries.length
      const reply = yield* ports.call(peer, { type: 'seal', name, id, after })
      if (reply.type !== 'entries') return undefined
      if (reply.folded > after) return { isIntact: reply.isIntact, entries: undefined }
      entries.push(...reply.entries)
      if (folded + entries.length >= reply.last) return { isIntact: reply.isIntact, entries }
    }
  }
  const answers = yield* gather(ports.runtime, members, {
    call,
    isEnough,
    stragglerMs: isRecovery ? STRAGGLER_MS + ports.view.slackMs() : 0,
    timeoutMs: QUORUM_MS + ports.view.slackMs(ports.limits.checkpointBytes)
  })
  if (!isEnough(answers) && !isRecovery) {
    const message = `the latest writes to ${fromRefName(name)} are on nodes that do not answer`
    const remedy = `cairn ref recover ${refNameArgument(name)}`
    throw new CairnError('TOO_FEW_REPLICAS', message, {
      hint: `retry when they are online; if they are lost for good, run ${remedy}`
    })
  }
  const replicas = [...answers.values()].map(({ entries }) => entries)
  if (replicas.includes(undefined) && !isRecovery) return undefined
  const entries = replicas.reduce<LogEntry<Changes>[]>((a, b = []) => (b.length > a.length ? b : a), [])
  const lengths = [...answers.values()].map((one) => (one.isIntact ? (one.entries?.length ?? 0) : 0))
  const onQuorum = lengths.sort((a, b) => b - a)[quorum - 1] ?? 0
  return { entries, inDoubt: Math.min(PIPELINE_ENTRIES_MAX, entries.length - onQuorum) }
}
