import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { CairnError, type ErrorCode } from '../../src/base/errors.ts'
import { type Runtime, startTask, suspend, type Task } from '../../src/base/task.ts'
import type { BucketRecord, BucketRegister } from '../../src/buckets/ports.ts'
import {
  commitClientTree,
  commitCreation,
  commitRemoval,
  NO_VERSION
} from '../../src/buckets/single-commit.ts'

const single = suite('creation and deletion of a bucket')

const now = <T>(value: T): Task<T> => suspend((resolve) => resolve(value))

function resultOf(task: Task<unknown>): unknown {
  let result: unknown = 'pending'
  const end = (value: unknown): void => {
    result = CairnError.is(value) ? value.code : value
  }
  startTask(task, end, end)
  return result
}

/** An in-memory ref. Each of `failures` ends one swap, after another node has completed it or not. */
function bucket() {
  const state = {
    ref: undefined as BucketRecord | undefined,
    failures: [] as { code: ErrorCode; isCompleted: boolean }[],
    ids: 0
  }
  const runtime: Runtime = {
    nowMs: () => 0,
    random: () => 0,
    newId: () => `id${state.ids++}`,
    after(_, run) {
      run()
      return () => {}
    }
  }
  const register: BucketRegister<BucketRecord, 'tree'> = {
    read: () => now(state.ref),
    swap(_, { from, to, metadata }) {
      const failure = state.failures.shift()
      const root = to === 'removed' ? undefined : to
      const next = { epoch: 0, sequence: (from?.sequence ?? 0) + 1, root, metadata }
      if (failure?.isCompleted !== false) state.ref = next
      if (failure !== undefined) throw new CairnError(failure.code, 'failed')
      return now(next)
    }
  }
  const ports = { runtime, register }
  const update = () => now('tree' as const)
  const tree = { id: 'client', base: NO_VERSION, resent: false, freesSpace: false, metadata: {}, update }
  return {
    state,
    create: () => resultOf(commitCreation(ports, 'b', { empty: update, metadata: {} })),
    remove: () => resultOf(commitRemoval(ports, 'b', () => now(undefined))),
    install: () => resultOf(commitClientTree(ports, 'b', { ...tree, isBuiltOn: (ref) => !ref?.root }))
  }
}

single('a proposal succeeds once, whether it is repeated or another node completed it', () => {
  for (const code of ['REF_STALE', 'TOO_FEW_REPLICAS'] as const) {
    for (const isCompleted of [true, false]) {
      const { state, create, remove } = bucket()
      state.failures.push({ code, isCompleted })
      assert.equal([create(), create()], [true, false])
      state.failures.push({ code, isCompleted })
      assert.equal([remove(), remove()], [undefined, 'NOT_FOUND'])
      assert.is(state.ref?.sequence, 2)
    }
  }
})

single('after a proposal, a failure leaves the outcome unknown', () => {
  const { state, create } = bucket()
  state.failures.push({ code: 'FULL', isCompleted: false })
  assert.is(create(), 'FULL')
  state.failures.push({ code: 'REF_CONFLICT', isCompleted: false }, { code: 'FULL', isCompleted: false })
  assert.is(create(), 'TOO_FEW_REPLICAS')
})

single("a delayed copy of a client's creation does not bring a deleted bucket back", () => {
  const { state, install, create, remove } = bucket()
  assert.equal([install(), remove()], [undefined, undefined])
  for (let i = 0; i < 40; i++) {
    install()
    assert.is(state.ref?.root, undefined)
    assert.equal([create(), remove()], [true, undefined])
  }
})

single.run()
