/** Linearizable read of a bucket whose log is open: the leader says how many entries are committed. */
import { createLru } from '../../base/lru.ts'
import type { Task } from '../../base/task.ts'
import { type LogMark, logMarkOf } from '../../refs/rules/log-mark.ts'
import type { BucketRecord } from '../ports.ts'
import { gather } from './calls.ts'
import { versionOf } from './leader.ts'
import { type LogEntry, type LoggedBucket, type LogPorts, type LogTail, lastIndex } from './ports.ts'
import type { Replicas } from './replicas.ts'

/** Wait for the leader, ms. As long as a forwarded write waits for it. */
const LEADER_MS = 1_500
/** Buckets whose last version is cached, at up to a few MiB each. */
const CACHED_MAX = 16

/**
 * Returns undefined if the record has no log, is outdated, or its leader is offline or does not confirm the
 * log. `silent`: the leader has not answered.
 */
export type LogReader<Ref, Changes> = (
  name: string,
  record: Ref | undefined
) => Task<LoggedBucket<Ref, Changes> | 'silent' | undefined>

export function createLogReader<Ref extends BucketRecord, Changes>(
  ports: LogPorts<Ref, unknown, Changes>,
  replicas: Replicas<Changes>
): LogReader<Ref, Changes> {
  const cached = createLru<string, LoggedBucket<Ref, Changes>>({ max: CACHED_MAX })

  function* committedEntries(
    name: string,
    { id, folded, members }: LogMark
  ): Task<LogEntry<Changes>[] | 'refused'> {
    const [replica, last] = [replicas.all.get(id), cached.get(name)?.log]
    const after = (tail: LogTail<Changes> | undefined) =>
      tail !== undefined && tail.folded <= folded ? tail.entries.slice(folded - tail.folded) : []
    const [own, copied] = [after(replica), after(last?.id === id ? last : undefined)]
    const entries = own.length >= copied.length ? own : copied
    for (let end: number | undefined; end === undefined || entries.length < end; ) {
      const request = { type: 'read', name, id, after: folded + entries.length } as const
      const reply = yield* ports.call(members[0] as LogMark['members'][0], {
        ...request,
        isUnsealed: replica?.isSealed === false
      })
      if (reply.type !== 'entries' || reply.folded > folded) return 'refused'
      end ??= reply.last - folded
      entries.push(...reply.entries)
      entries.length = Math.min(entries.length, end)
    }
    return entries
  }

  return function* (name, record) {
    const mark = record?.root === undefined ? undefined : logMarkOf(record.metadata)
    if (record === undefined || mark?.epoch !== record.epoch) return undefined
    const leader = mark.members.slice(0, 1).filter(ports.view.isOnline)
    const how = {
      call: () => committedEntries(name, mark),
      isEnough: () => true,
      stragglerMs: 0,
      timeoutMs: LEADER_MS + (ports.view.slackMs?.() ?? 0)
    }
    const [entries] = (yield* gather(ports.runtime, leader, how)).values()
    if (leader.length === 0 || entries === 'refused') return undefined
    if (entries === undefined) return 'silent'
    const last = cached.get(name)
    const isSame =
      last?.sequence === record.sequence &&
      last.log?.id === mark.id &&
      lastIndex(last.log) === mark.folded + entries.length
    const version = isSame ? last : versionOf(name, record, mark, entries)
    cached.set(name, version)
    return version
  }
}
