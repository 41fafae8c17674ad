/** At-most-once commits of trees that a client built, against an in-memory ref. */
import { cidOf, emptyBucket, systemRuntime } from '@cairn/blocks'
import { CairnError, createCommitPauses } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { ChangedBucket } from '../../src/api/buckets.ts'
import type { RefRecordView } from '../../src/api/refs.ts'
import type { BucketRefs } from '../../src/buckets/bucket-refs.ts'
import { type CommitterParts, createCommitter } from '../../src/buckets/committer.ts'
import type { Shell } from '../../src/shell/shell.ts'
import { NO_LOGS } from '../support/bucket-log.ts'
import { codeOf } from '../support/peers.ts'

const commits = suite('client commits')
const tree = emptyBucket()
/** More commits than the ref's metadata can list. */
const MANY = 100

/** Every commit sets the same root, as when later writes restore it. */
function bucket() {
  const state = {
    ref: { epoch: 0, sequence: 1, root: tree.cid, metadata: {} } as RefRecordView,
    /** The next proposal reports a conflict. If `completed`, another node has committed it. */
    conflict: undefined as 'split' | 'completed' | undefined
  }
  const refs: Pick<BucketRefs, 'readRecord' | 'point'> = {
    readRecord: async () => state.ref,
    async point(_, { root }, { metadata = {} }) {
      const { conflict, ref } = state
      state.conflict = undefined
      if (conflict !== 'split') state.ref = { ...ref, root, metadata, sequence: ref.sequence + 1 }
      if (conflict !== undefined) throw new CairnError('REF_CONFLICT', 'a conflict')
      return state.ref
    }
  }
  let ids = 0
  const build = () => ({
    id: `${ids++}`.padStart(8, '0'),
    before: tree.cid,
    base: { epoch: 0, sequence: state.ref.sequence },
    root: tree.cid,
    nodes: [tree.bytes],
    files: []
  })
  const core = { refs: { table: {} }, config: { collectGraceMs: 0 } }
  const shell = {
    usable() {},
    claimer: {},
    core,
    rpcHandlers: new Map(),
    refs: { logs: NO_LOGS, pauses: createCommitPauses(systemRuntime) }
  }
  const { replace } = createCommitter(shell as unknown as Shell, { refs } as CommitterParts)
  const send = (commit: ChangedBucket) => replace('b', commit)
  const others = async (count: number) => {
    for (let i = 0; i < count; i++) await send(build())
  }
  return { state, build, send, others }
}

commits('a re-sent commit succeeds while it is recorded, and then has an unknown outcome', async () => {
  const { state, build, send, others } = bucket()
  const commit = build()
  await send(commit)
  await others(3)
  await send({ ...commit, resent: true })
  await others(MANY)
  const error = await send({ ...commit, resent: true }).catch((cause) => cause)
  assert.is(error?.code, 'TOO_FEW_REPLICAS')
  assert.match(error.message, 'the outcome of the write to b is unknown')
  assert.is(await codeOf(send(commit)), 'REF_STALE', 'a delayed first copy')
  assert.is(state.ref.sequence, 5 + MANY)
})

commits('a commit that was certainly not applied is stale, so that the client rebuilds it', async () => {
  const { build, send, others } = bucket()
  const commit = build()
  await others(3)
  assert.is(await codeOf(send({ ...commit, resent: true })), 'REF_STALE')
  await others(MANY)
  assert.is(await codeOf(send(commit)), 'REF_STALE')
})

commits('a conflicting proposal is applied once, whoever completes it', async () => {
  for (const conflict of ['split', 'completed'] as const) {
    const { state, build, send } = bucket()
    state.conflict = conflict
    await send(build())
    assert.is(state.ref.sequence, 2, conflict)
  }
})

commits('a commit without a base is compared by root and recognized by id', async () => {
  const { state, build, send } = bucket()
  const { base: _, ...commit } = build()
  assert.is(await codeOf(send({ ...commit, before: cidOf(Uint8Array.of(1)) })), 'REF_STALE')
  await send(commit)
  await send(commit)
  assert.is(state.ref.sequence, 2)
})

commits.run()
