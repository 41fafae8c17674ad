import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { CairnError } from '../../src/base/errors.ts'
import { startTask, suspend, type Task } from '../../src/base/task.ts'
import type { BatchReply, WriteBatch } from '../../src/buckets/batch.ts'
import { createWriteQueue, type WriteQueue } from '../../src/buckets/queue.ts'

const queue = suite('bucket write queue')

const traits = {
  changes: (request: string) => (request === 'huge' ? 20_000 : 1),
  inlinedBytes: () => 0,
  isConditional: (request: string) => request.startsWith('if'),
  isRemoval: () => false
}
const batchOf = (callers: readonly string[]): WriteBatch<string> => {
  return { session: 's', serial: 1, base: { epoch: 0, sequence: 1 }, resent: false, callers }
}

/** Commits and forwarded batches stay in flight until `finish`. */
function node(isLeader: boolean) {
  const started: string[] = []
  const results: string[] = []
  const inFlight: (() => void)[] = []
  const work = (what: string) => {
    started.push(what)
    return suspend<void>((resolve) => void inFlight.push(resolve))
  }
  const writes: WriteQueue<string> = createWriteQueue({
    traits,
    *submit(requests) {
      if (isLeader) yield* writes.commit(batchOf(requests))
      else yield* work(`forward ${requests}`)
      return requests.map((one) => (one === 'if not' ? new CairnError('PRECONDITION_FAILED', '') : undefined))
    },
    node: {
      isLeader: () => isLeader,
      *commit(batches) {
        yield* work(`commit ${batches.map(({ callers }) => callers).join(' + ')}`)
        return batches.map((): BatchReply => ({ type: 'expired' }))
      },
      onIdle: () => void started.push('idle')
    }
  })
  const start = (task: Task<unknown>) =>
    startTask(
      task,
      () => results.push('ok'),
      (error) => results.push((error as CairnError).code)
    )
  return {
    started,
    results,
    write: (request: string) => start(writes.write(request)),
    receive: (request: string) => start(writes.commit(batchOf([request]))),
    finish: () => inFlight.shift()?.()
  }
}

queue('a lone write starts at once, and later ones share the next batch', () => {
  const { started, results, write, finish } = node(false)
  for (const request of ['a', 'b', 'if not']) write(request)
  assert.equal(started, ['forward a'])
  finish()
  finish()
  assert.equal(started, ['forward a', 'forward b,if not', 'idle'])
  assert.equal(results, ['ok', 'ok', 'PRECONDITION_FAILED'])
})

queue("the leader's next commit takes every local request and every forwarded batch", () => {
  const { started, write, receive, finish } = node(true)
  receive('x')
  write('a')
  receive('y')
  write('b')
  finish()
  assert.equal(started, ['commit x', 'commit y + a,b'])
})

queue('a node that is forwarding still commits the batches of others', () => {
  const { started, write, receive } = node(false)
  write('a')
  receive('x')
  assert.equal(started, ['forward a', 'commit x'])
})

queue('a batch has at most 50 conditional callers', () => {
  const { started, write, finish } = node(false)
  for (let i = 0; i < 52; i++) write('if')
  finish()
  assert.is(started[1]?.split(',').length, 50)
})

queue('a full queue refuses a write until it has room again', () => {
  const { results, write, finish } = node(false)
  write('huge')
  write('a')
  finish()
  write('a')
  finish()
  assert.equal(results, ['BUSY', 'ok', 'ok'])
})

queue.run()
