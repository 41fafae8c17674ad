/**
 * Linearizable read of a ref, as a task: quorum reads, between which it finishes, confirms or settles the
 * records that the reader's rules (`rules/reader.ts`) name. It returns only a final record.
 */
import { pick } from '../base/random.ts'
import { type Runtime, sleep, type Task } from '../base/task.ts'
import type { RefEntry } from './rules/entry.ts'
import { mayAnswer, newRefReader, onQuorumRead } from './rules/reader.ts'
import type { RefRecord } from './rules/record.ts'
import type { UpdateOutcome } from './rules/update.ts'

/** A reader's attempts to wait for a split vote to be settled, and the base of its backoff, ms. */
const SPLITS_MAX = 4
const SPLIT_MS = 50
/** Quorum reads of one `latest` read. Each but the last met a record that was not final. */
const READ_ROUNDS_MAX = 16

export interface LatestReadPorts<Answer> {
  readonly runtime: Runtime
  read(): Task<{ entry: RefEntry; quorum: boolean; begun: readonly RefRecord[] }>
  /** Proposes another writer's record again. One to `confirm` is committed, so its blocks are stored. */
  propose(record: RefRecord, why: 'finish' | 'confirm'): Task<UpdateOutcome | { type: 'failed' }>
  /** Settles a split vote. False if that failed, or this node lacks the key. */
  settle(): Task<boolean>
  /** Called at the moment of the decision, because the entry changes as the node learns more. */
  answer(entry: RefEntry): Answer
}

export function* readLatestRef<Answer>(ports: LatestReadPorts<Answer>): Task<Answer | 'no-quorum' | 'split'> {
  const { runtime } = ports
  const reader = newRefReader()
  for (let rounds = 0, splits = 0; rounds < READ_ROUNDS_MAX; rounds++) {
    const { entry, quorum, begun } = yield* ports.read()
    if (!quorum) return 'no-quorum'
    const step = onQuorumRead(reader, entry, begun)
    if (step.type === 'answer') return ports.answer(entry)
    if (step.type !== 'split') {
      const outcome = yield* ports.propose(step.record, step.type)
      if (mayAnswer(reader, entry)) return ports.answer(entry)
      if (outcome.type === 'too-few' && outcome.silent.length > 0) return 'no-quorum'
    } else if (splits < SPLITS_MAX) yield* sleep(runtime, pick(runtime.random, SPLIT_MS * 2 ** splits++))
    else if (!(yield* ports.settle())) break
  }
  return 'split'
}
