import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { CairnError, type ErrorCode } from '../../src/base/errors.ts'
import { type Runtime, startTask, suspend } from '../../src/base/task.ts'
import { compareAndSwap } from '../../src/buckets/compare-and-swap.ts'

/** Runs the loop with attempts that each take `attemptMs`, and of which the first `failures` fail. */
function run(attemptMs: number, code: ErrorCode, failures: number) {
  const state = { nowMs: 0, attempts: 0, result: 'pending' }
  const runtime: Runtime = {
    nowMs: () => state.nowMs,
    random: () => 0,
    newId: () => 'id',
    after(_, callback) {
      callback()
      return () => {}
    }
  }
  const task = compareAndSwap(runtime, {
    read: () => suspend<undefined>((resolve) => resolve(undefined)),
    attempt: () =>
      suspend<string>((resolve, reject) => {
        state.nowMs += attemptMs
        if (++state.attempts > failures) resolve('committed')
        else reject(new CairnError(code, 'the swap failed'))
      }),
    isIdempotent: true,
    freesSpace: () => false
  })
  const end = (value: unknown): void => {
    state.result = CairnError.is(value) ? value.code : String(value)
  }
  startTask(task, end, end)
  return [state.result, state.attempts]
}

const test = suite('compare-and-swap')

test('an attempt that stalls beyond the deadline and is overtaken is repeated', () => {
  assert.equal(run(60_000, 'REF_STALE', 1), ['committed', 2])
  assert.equal(run(60_000, 'REF_CONFLICT', 2), ['committed', 3])
})

test('endless conflicts end at the deadline, or after three attempts if that is later', () => {
  assert.equal(run(1_000, 'REF_STALE', 100), ['REF_STALE', 30])
  assert.equal(run(60_000, 'REF_STALE', 100), ['REF_STALE', 3])
})

test('the lack of a quorum is reported at the deadline', () => {
  assert.equal(run(60_000, 'TOO_FEW_REPLICAS', 1), ['TOO_FEW_REPLICAS', 1])
})

test.run()
