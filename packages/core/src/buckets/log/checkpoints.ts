/**
 * Checkpoints: the leader folds its entries into a root while appends continue. Invariant: a checkpoint
 * contains every entry that was decided under a lower collection horizon than its own.
 */
import { startTask, type Task } from '../../base/task.ts'
import { withFields } from '../../refs/rules/metadata.ts'
import { claimSequence } from '../../refs/rules/retention.ts'
import type { BucketRecord, LiveBucket } from '../ports.ts'
import { accepting } from './calls.ts'
import { metadataAfter } from './closing.ts'
import { isCommitted, type Leader, lastSent, takeTrim } from './leader.ts'
import { close, inBackground, type LogState, stopLeading } from './state.ts'

type State<Ref extends BucketRecord, Changes> = LogState<Ref, unknown, Changes>

export function checkpointIfDue<Ref extends BucketRecord, Changes>(
  state: State<Ref, Changes>,
  leader: Leader<Ref, Changes>
): void {
  const { runtime, limits, horizonMs } = state.ports
  const { entries, bytes, unfoldedMs, recent } = leader
  const nowMs = runtime.nowMs()
  const isDue =
    entries.length > 0
      ? bytes >= limits.checkpointBytes || nowMs >= unfoldedMs + limits.checkpointMs
      : !leader.isDeciding && nowMs >= (recent.at(-1)?.atMs ?? Number.POSITIVE_INFINITY) + horizonMs()
  if (isDue && !leader.isCheckpointing && !leader.isDeposed) startCheckpoint(state, leader, 0)
}

/** Ends once a final record has all committed entries and this horizon. False if the log ends before. */
export function* checkpointNow<Ref extends BucketRecord, Changes>(
  state: State<Ref, Changes>,
  leader: Leader<Ref, Changes>,
  wanted: number
): Task<boolean> {
  const { committed } = leader
  // No upload claims above the next record.
  const horizon = Math.min(wanted, claimSequence(leader.record) + 1)
  const hasHorizon = () => state.ports.horizonOf(leader.record) >= horizon
  const isDone = () => leader.header.folded >= committed && hasHorizon()
  const mayStart = () => !leader.isCheckpointing && (hasHorizon() || !leader.isDeciding)
  for (;;) {
    yield* leader.changed.until(() => isDone() || leader.isDeposed || mayStart())
    if (isDone() || leader.isDeposed) return isDone()
    startCheckpoint(state, leader, horizon)
  }
}

function startCheckpoint<Ref extends BucketRecord, Changes>(
  state: State<Ref, Changes>,
  leader: Leader<Ref, Changes>,
  wantedHorizon: number
): void {
  const { name, header, recent } = leader
  const [nowMs, sequence] = [state.ports.runtime.nowMs(), claimSequence(leader.record)]
  if (leader.entries.length > 0) recent.push({ atMs: nowMs, sequence })
  if (!leader.isDeciding) {
    const aged = recent.findLast(({ atMs }) => nowMs >= atMs + state.ports.horizonMs())?.sequence ?? 0
    const horizon = Math.max(header.horizon, aged, Math.min(wantedHorizon, sequence))
    recent.splice(0, recent.findLastIndex((one) => one.sequence <= horizon) + 1)
    leader.header = { ...header, horizon }
  }
  // The closing repeats the work, and reports a lasting failure.
  const giveUp = () =>
    stopLeading(state, name, header.id) && inBackground(state, name, close(state, name, header.id))
  leader.isCheckpointing = true
  startTask(checkpoint(state, leader), (isDone) => isDone || giveUp(), giveUp)
}

function* checkpoint<Ref extends BucketRecord, Changes>(
  state: State<Ref, Changes>,
  leader: Leader<Ref, Changes>
): Task<boolean> {
  const { ports } = state
  const { name, record: from, entries, bytes } = leader
  const header = { ...leader.header, folded: lastSent(leader) }
  if (!(yield* isCommitted(leader, header.folded))) return false
  const to = entries.length === 0 ? 'same' : yield* ports.fold(from, entries, 0)
  if (leader.isDeposed) return false // it would only compete with the closing
  const metadata = withFields(metadataAfter(from.metadata, entries), { log: header })
  leader.record = (yield* ports.register.swap(name, {
    from,
    to,
    metadata,
    reserve: false,
    isMaintenance: entries.length === 0
  })) as LiveBucket<Ref>
  leader.header = header
  leader.entries = leader.entries.slice(entries.length)
  leader.bytes -= bytes
  leader.unfoldedMs = ports.runtime.nowMs()
  leader.isCheckpointing = false
  if (entries.length > 0 && leader.entries.length === 0) {
    const request = { type: 'trim', name, id: header.id, ...takeTrim(leader) } as const
    inBackground(state, name, accepting(ports, [...leader.active.keys()], request, { quorum: 0 }))
  }
  leader.changed.notify()
  return true
}
