/** The agreed time, and the guard on the ref of a bucket with rules. */
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { CairnError } from '../../src/base/errors.ts'
import { agreeOnTime, nearestAgreedTime } from '../../src/buckets/agreed-time.ts'
import { guardRefUpdate } from '../../src/refs/rules/bucket-guard.ts'

const lock = suite('object lock in the core')

lock('one wrong clock neither ends a retention early nor starts one in the past', () => {
  const check = fc.property(fc.nat(2_000), fc.integer({ min: 1, max: 4 }), (wrongMs, right) => {
    const agreed = agreeOnTime([wrongMs, ...Array<number>(right).fill(1_000)], 9)
    assert.ok(agreed !== undefined && agreed.earliestMs <= 1_000 && agreed.latestMs >= 1_000)
    if (right > 1) assert.equal(agreed, { earliestMs: 1_000, latestMs: 1_000 })
  })
  fc.assert(check, { seed: 1 })
})

lock('a single clock counts only in a network of one node', () => {
  assert.equal(agreeOnTime([5], 1), { earliestMs: 5, latestMs: 5 })
  assert.is(agreeOnTime([5], 2), undefined)
})

lock('two clocks that disagree do not replace the time that three agreed on', () => {
  assert.is(nearestAgreedTime(1_000, { earliestMs: 5, latestMs: 1_000 }), 1_000)
  assert.is(nearestAgreedTime(1_000, { earliestMs: 1_000, latestMs: 9_000 }), 1_000)
  assert.is(nearestAgreedTime(1_000, { earliestMs: 5, latestMs: 5 }), 5)
})

const bucket = (rules: string) => ({
  name: 'vault',
  epoch: 0,
  sequence: 1,
  root: Uint8Array.of(1) as Uint8Array | undefined,
  lifetimeMs: 0,
  metadata: [{ key: 'bucket.rules', value: rules }]
})

lock('only a commit moves a guarded ref, and only a commit removes a locked one', () => {
  const isRefused = (
    rules: string,
    change: Partial<ReturnType<typeof bucket>>,
    isCommit = false
  ): boolean => {
    try {
      guardRefUpdate(bucket(rules), { ...bucket(rules), ...change }, isCommit)
      return false
    } catch (error) {
      if (!CairnError.is(error, 'OBJECT_LOCKED')) throw error
      return true
    }
  }
  for (const rules of ['quota', 'versioning', 'lock', 'of a later release']) {
    for (const change of [{ root: Uint8Array.of(2) }, { lifetimeMs: 1 }, { metadata: [] }, bucket('none')])
      assert.equal([isRefused(rules, change), isRefused(rules, change, true)], [true, false])
    assert.not(isRefused(rules, { metadata: [...bucket(rules).metadata, { key: 'note', value: '' }] }))
    assert.is(isRefused(rules, { root: undefined }), rules !== 'quota' && rules !== 'versioning')
  }
})

lock('a removed bucket leaves no rules for the next use of its name', () => {
  assert.equal(guardRefUpdate(bucket('lock'), { ...bucket('lock'), root: undefined }, true).metadata, [
    { key: 'bucket.checked', value: '0.1' }
  ])
})

lock.run()
