import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Runtime, startTask, suspend, type Task } from '../../../src/base/task.ts'
import type { LogReply, LogStorage, LogView } from '../../../src/buckets/log/ports.ts'
import { createReplicas } from '../../../src/buckets/log/replicas.ts'

const replicas = suite('replicas of a bucket log')

const LOG = { name: 'b', id: 'log' }
const NAMED_BY = { epoch: 0, sequence: 2 }
const entryOf = (index: number) => ({ dedup: '', changes: `entry ${index}` })

/** The reply as text, or `waits`. */
function replyOf(task: Task<LogReply<string>>): () => string {
  let reply = 'waits'
  const textOf = (one: LogReply<string>) =>
    one.type === 'entries' ? one.entries.map(({ changes }) => changes).join() : one.type
  startTask(task, (one) => (reply = textOf(one)), assert.unreachable as (error: unknown) => void)
  return () => reply
}

function member(stored: LogStorage<string>['stored'] = []) {
  const disk = { syncs: [] as (() => void)[], released: [] as number[], mayTear: false }
  const timers: (() => void)[] = []
  const after = (ms: number, run: () => void) => {
    if (ms === 0) timers.push(run)
    return () => {}
  }
  const done = () => suspend<void>((resolve) => resolve())
  const { open, append, seal } = createReplicas<string>({
    runtime: { nowMs: () => 0, after } as Runtime,
    view: { eligibility: () => 'counts', lineage: () => '', slackMs: () => 0 } as unknown as LogView,
    changes: { bytes: () => 1, empty: '', withoutPayloads: (changes) => changes },
    storage: {
      stored,
      create: done,
      store: done,
      discard: done,
      hasSpace: () => true,
      append: () => suspend<void>((resolve) => void disk.syncs.push(resolve)),
      mayTear: () => disk.mayTear,
      isDurable: () => suspend((resolve) => resolve(true)),
      release: (_, index) => void disk.released.push(index)
    }
  })
  return {
    disk,
    open: () => replyOf(open({ ...LOG, type: 'open', namedBy: NAMED_BY }))(),
    append(index: number, onHolders: number[] = []) {
      const reply = replyOf(
        append({ ...LOG, type: 'append', index, folded: 0, entry: entryOf(index), onHolders })
      )
      while (timers.length > 0) timers.shift()?.()
      return reply
    },
    seal: () => replyOf(seal({ ...LOG, type: 'seal', after: 0 }))()
  }
}

replicas('a replica is opened once, and stores and acknowledges entries only in order', () => {
  const { open, append, disk } = member()
  assert.equal([append(1)(), open(), open()], ['refused', 'accepted', 'refused'])
  const second = append(2, [1])
  assert.equal([disk.syncs, disk.released], [[], []])
  const first = append(1)
  disk.syncs[1]?.()
  assert.equal([first(), second(), append(1)(), append(1_000)()], ['waits', 'waits', 'refused', 'refused'])
  disk.syncs[0]?.()
  assert.equal([first(), second(), disk.released], ['accepted', 'accepted', [1]])
})

replicas('no entry is written behind one that a crash could tear', () => {
  const { open, append, disk } = member()
  open()
  append(1)
  disk.mayTear = true
  append(2)
  assert.is(disk.syncs.length, 1)
  disk.mayTear = false
  disk.syncs[0]?.()
  assert.is(disk.syncs.length, 2)
})

replicas('a seal returns the durable entries, and no other is acknowledged afterwards', () => {
  const { open, append, seal, disk } = member()
  open()
  const replies = [append(1), append(2), append(4)]
  disk.syncs[0]?.()
  assert.is(seal(), 'entry 1')
  disk.syncs[1]?.()
  assert.equal(
    [...replies, append(3)].map((reply) => reply()),
    ['accepted', 'refused', 'refused', 'refused']
  )
})

replicas('a restart seals a replica', () => {
  const { append } = member([{ ...LOG, namedBy: NAMED_BY, lineage: '', folded: 0, entries: [entryOf(1)] }])
  assert.is(append(2)(), 'refused')
})

replicas.run()
