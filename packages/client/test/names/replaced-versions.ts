import { REPLACED_RETENTION_MS, replacedVersionLabel } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { replacedCounts } from '../../src/names/replaced-versions.ts'
import { listOf } from '../../src/nodes/list.ts'
import type { Pin } from '../../src/nodes/types.ts'

const extra = suite('replaced versions')

const pin = (name: string, lifetimeMs: number) => ({ name, lifetimeMs }) as Pin

extra('pins are listed once a minute, however many names are updated', async () => {
  let attempts = 0
  let nowMs = 0
  const pins = [
    pin(replacedVersionLabel('a', 1), REPLACED_RETENTION_MS),
    pin(replacedVersionLabel('a', 2), REPLACED_RETENTION_MS),
    pin('a@3', 0)
  ]
  const list = () =>
    listOf(async function* () {
      attempts++
      yield* pins
    })
  const counts = replacedCounts(list, () => nowMs)
  assert.equal(await Promise.all(['a', 'b', 'a'].map((name) => counts.of(name, undefined))), [2, 0, 2])
  counts.add('b')
  assert.is(await counts.of('b', undefined), 1, 'its own are counted')
  assert.is(attempts, 1)
  nowMs = 61_000
  assert.is(await counts.of('b', undefined), 0)
  assert.is(attempts, 2)
})

extra('a failed listing is retried', async () => {
  let attempts = 0
  const list = () =>
    listOf(async function* (): AsyncGenerator<Pin> {
      if (attempts++ === 0) throw new Error('away')
      yield pin('else', 0)
    })
  const counts = replacedCounts(list, () => 0)
  await counts.of('a', undefined).then(
    () => assert.unreachable(),
    () => {}
  )
  assert.is(await counts.of('a', undefined), 0)
})

extra.run()
