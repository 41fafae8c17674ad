import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Activity, type CommitActivity, FOLD_KEY, paceCommit } from '../../src/bucket/write-pace.ts'

const pacing = suite('choice between delta and tree')

/** Returns the pace of the last of `count` commits, `apartMs` from each other. */
function bucket() {
  let known: Activity | undefined
  let nowMs = 0
  return (count: number, apartMs: number, commit: Partial<CommitActivity> = {}) => {
    let last = ''
    for (let i = 0; i < count; i++) {
      nowMs += apartMs
      const usual = { changes: [{ key: 'a' }], hasDeltas: false, mayDefer: true, nowMs }
      ;({ pace: last, activity: known } = paceCommit(known, { ...usual, ...commit }))
    }
    return last
  }
}

pacing('only a busy bucket starts deltas, and only if it may', () => {
  const commits = bucket()
  assert.is(commits(100, 3_000), 'fold')
  assert.is(commits(10, 10), 'fold')
  assert.is(commits(10, 10), 'defer')
  assert.is(commits(1, 10, { mayDefer: false, hasDeltas: true }), 'fold')
  assert.is(commits(1, 10, { changes: Array(1_000).fill({ key: 'a' }) }), 'fold')
  assert.is(commits(1, 3_000), 'fold')
})

pacing('a new leader continues the deltas that it finds', () => {
  assert.is(bucket()(1, 10, { hasDeltas: true }), 'defer')
})

pacing('a request to fold holds off deltas for a moment', () => {
  const commits = bucket()
  commits(20, 10)
  assert.is(commits(1, 10, { changes: [{ key: FOLD_KEY }], hasDeltas: true }), 'fold')
  assert.is(commits(100, 10), 'fold')
  assert.is(commits(100, 10), 'defer')
})

pacing('a trickle of writes cannot put off the fold for ever', () => {
  const commits = bucket()
  commits(20, 10)
  assert.is(commits(200, 1_000, { hasDeltas: true }), 'defer')
  assert.is(commits(100, 1_000, { hasDeltas: true }), 'fold')
})

pacing.run()
