import type { RefRecord, RefResult } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createRenewals } from '../../src/names/reconfiguration.ts'

const renewals = suite('reconfiguration queue')

const MINUTE_MS = 60_000
const away: RefResult = { type: 'too-few', record: undefined, silent: ['12D3gone'] }

renewals('failures are logged once for all names, with backoff', async () => {
  const output: string[] = []
  let nowMs = 0
  const renew = createRenewals(
    async () => away,
    (text) => void output.push(text),
    { nowMs: () => nowMs, nameOf: (peer) => (peer === '12D3gone' ? 'amber-fox' : peer) }
  )
  const hour = async () => {
    for (const endMs = nowMs + 60 * MINUTE_MS; nowMs < endMs; nowMs += 2_000) {
      for (const name of ['photos', 'music', 'letters']) await renew({ owner: 'us', name })
    }
  }
  await hour()
  assert.match(output[0] ?? '', /no quorum for photos: no answer from amber-fox/)
  assert.match(output[1] ?? '', /2 other names/)
  assert.ok(output.length < 8, `${output.length} messages in an hour`)
  const first = output.length
  await hour()
  assert.ok(output.length - first <= 2, `${output.length - first} in the next`)
})

renewals('concurrency is bounded, and every queued name gets its turn', async () => {
  const open: (() => void)[] = []
  const begun: string[] = []
  const renew = createRenewals(
    async ({ name }) => {
      begun.push(name)
      await new Promise<void>((resolve) => void open.push(resolve))
      return { type: 'acknowledged', record: {} as RefRecord, receipts: [] }
    },
    (text) => assert.unreachable(text),
    { nowMs: () => 0, nameOf: String }
  )
  const names = Array.from({ length: 10 }, (_, i) => `name-${i}`)
  const all = [...names, ...names].map((name) => renew({ owner: 'us', name }))
  await Promise.resolve()
  assert.ok(begun.length < names.length, 'not all at once')
  let over = false
  const done = Promise.all(all).then(() => {
    over = true
  })
  while (!over) {
    open.shift()?.()
    await new Promise(setImmediate)
  }
  await done
  assert.equal(begun, names)
})

renewals.run()
