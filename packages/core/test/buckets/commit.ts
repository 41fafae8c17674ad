import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { CairnError } from '../../src/base/errors.ts'
import type { Runtime, Task } from '../../src/base/task.ts'
import type { WriteBatch } from '../../src/buckets/batch.ts'
import { createBatchCommitter } from '../../src/buckets/commit.ts'

/** Requests for the one key of a bucket. A delete requires that it exists. */
type Request = 'put' | 'delete'

// biome-ignore lint/correctness/useYield: a task that never waits
function* now<T>(value: T): Task<T> {
  return value
}

function createBucket() {
  let ref = {
    epoch: 0,
    sequence: 1,
    root: 'absent',
    metadata: { dedup: '0' } as Record<string, string>
  }
  const committer = createBatchCommitter<typeof ref, Request, string>({
    runtime: { nowMs: () => 0 } as Runtime,
    traits: {
      changes: () => 1,
      inlinedBytes: () => 0,
      isConditional: (request) => request === 'delete',
      isRemoval: (request) => request === 'delete'
    },
    register: {
      read: () => now(ref),
      swap(_, { to, metadata }) {
        ref = { ...ref, sequence: ref.sequence + 1, root: to === 'same' ? ref.root : to, metadata }
        return now(ref)
      }
    },
    prepare({ root: before }, requests) {
      let root = before
      const refused = requests.map((request) => {
        if (request === 'delete' && root === 'absent') return new CairnError('PRECONDITION_FAILED', 'absent')
        root = request === 'put' ? 'present' : 'absent'
        return undefined
      })
      return now({ refused, update: root === before ? undefined : root })
    }
  })
  const commit = (...batches: WriteBatch<Request>[]) => {
    const step = committer.commit('b', batches, () => true).next()
    assert.ok(step.done)
    return step.value.map((reply) => reply.type === 'committed' && reply.outcome[0] === undefined)
  }
  return { commit, sequence: () => ref.sequence }
}

const batchOf = (session: string, request: Request): WriteBatch<Request> => {
  return { session, serial: 1, base: { epoch: 0, sequence: 1 }, resent: false, callers: [request] }
}

const test = suite('group commit')

test('a batch that has cancelled another gets the same answer when it is sent again', () => {
  const { commit } = createBucket()
  assert.equal(commit(batchOf('a', 'put'), batchOf('b', 'delete')), [true, true])
  assert.equal(commit({ ...batchOf('b', 'delete'), resent: true }), [true])
})

test('refusals alone commit nothing', () => {
  const { commit, sequence } = createBucket()
  assert.equal(commit(batchOf('a', 'delete'), batchOf('b', 'delete')), [false, false])
  assert.is(sequence(), 1)
})

test.run()
