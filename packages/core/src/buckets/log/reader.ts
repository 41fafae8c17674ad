/**
 * Linearizable read of a bucket. The leader of its log says which entries are committed, while other members
 * confirm that the log is open. If either fails, the reader closes the log.
 */
import type { PeerId } from '../../base/block.ts'
import { createLru } from '../../base/lru.ts'
import { startTask, suspend, type Task } from '../../base/task.ts'
import type { LogHeader } from '../../refs/rules/fields.ts'
import { facetsOf } from '../../refs/rules/meaning.ts'
import type { BucketRecord } from '../ports.ts'
import { confirm } from './calls.ts'
import { type LoggedBucket, type LogTail, lastIndex } from './ports.ts'
import { close, type LogState } from './state.ts'

/** Wait for the leader, ms. As long as a forwarded write waits for it. */
const LEADER_MS = 1_500
/** Allowance for the entries of a reply on a slow line: those of a few seconds, bytes. */
const REPLY_BYTES = 64 * 1024
/** Logs whose entries are cached, at up to a few MiB each. */
const CACHED_MAX = 16

export const headerOf = (record: BucketRecord | undefined): LogHeader | undefined =>
  record?.root === undefined ? undefined : facetsOf(record.metadata).bucket?.log

/** The function returns undefined for a name that has never existed. @throws TOO_FEW_REPLICAS */
export function createLogReader<Ref extends BucketRecord, Changes>(
  state: LogState<Ref, unknown, Changes>
): (name: string) => Task<LoggedBucket<Ref, Changes> | undefined> {
  const { ports, replicas } = state
  const { runtime, view, register } = ports
  const cached = createLru<string, LogTail<Changes>>({ max: CACHED_MAX })

  /**
   * The committed entries after the header's, or after a later checkpoint. Undefined if the leader refuses.
   */
  function* committedTail(
    name: string,
    { id, members, ...header }: LogHeader
  ): Task<LogTail<Changes> | undefined> {
    let tail: LogTail<Changes> = { folded: header.folded, entries: [] }
    for (const known of [replicas.all.get(id), cached.get(id)])
      if (known !== undefined && lastIndex(known) > lastIndex(tail)) tail = known
    let [folded, entries] = [tail.folded, [...tail.entries]]
    for (let last: number | undefined; last === undefined || folded + entries.length < last;) {
      const after = folded + entries.length
      const reply = yield* ports.call(members[0] as PeerId, { type: 'read', name, id, after })
      if (reply.type !== 'entries') return undefined
      last ??= reply.last
      const start = Math.max(folded, reply.folded)
      entries = [...entries.slice(start - folded), ...reply.entries].slice(0, Math.max(0, last - start))
      folded = start
    }
    cached.set(id, { folded, entries })
    return { folded, entries }
  }

  function confirmedTail(name: string, header: LogHeader): Task<LogTail<Changes> | undefined> {
    return suspend((resolve) => {
      let tail: LogTail<Changes> | undefined
      let waiting = 2
      const onPart = (hasSucceeded: boolean): void => {
        if (waiting === 0) return
        waiting = hasSucceeded ? waiting - 1 : 0
        if (waiting > 0) return
        cancel()
        resolve(hasSucceeded ? tail : undefined)
      }
      const fail = () => onPart(false)
      const onTail = (found: typeof tail): void => {
        tail = found
        onPart(found !== undefined)
      }
      const cancel = runtime.after(LEADER_MS + view.slackMs(REPLY_BYTES), fail)
      startTask(committedTail(name, header), onTail, fail)
      startTask(confirm(ports, name, header), onPart, fail)
    })
  }

  /** Undefined unless the record names a log that is open and working. */
  function* readOpen(name: string, record: Ref | undefined): Task<LoggedBucket<Ref, Changes> | undefined> {
    const header = headerOf(record)
    if (header === undefined || header.epoch !== record?.epoch || !view.isOnline(header.members[0] as PeerId))
      return undefined
    const tail = yield* confirmedTail(name, header)
    if (tail === undefined) return undefined
    const { id } = header
    const reachesTail = (one: LogHeader | undefined) => one?.id === id && one.folded >= tail.folded
    const known = reachesTail(header) ? record : ports.known(name)
    const base = reachesTail(headerOf(known)) ? known : yield* register.read(name)
    const current = headerOf(base)
    // The log has ended during this read, so its successor's root was current at some time of it.
    if (base === undefined || current?.id !== id) return base
    if (!reachesTail(current)) return undefined // a forced recovery has lost the checkpoint
    const { folded } = current
    return { ...base, log: { name, id, folded, entries: tail.entries.slice(folded - tail.folded) } }
  }

  return function* (name) {
    const known = ports.known(name)
    const first = yield* readOpen(name, known)
    if (first !== undefined) return first
    const record = yield* register.read(name)
    const id = headerOf(record)?.id
    if (id === undefined) return record
    const second = id === headerOf(known)?.id ? undefined : yield* readOpen(name, record)
    return second ?? (yield* close(state, name, id))
  }
}
