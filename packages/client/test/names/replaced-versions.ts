import { SPARED_MS, sparedLabel } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { sparedCounts } from '../../src/names/replaced-versions.ts'
import { listOf } from '../../src/nodes/list.ts'
import type { Pin } from '../../src/nodes/types.ts'

const spare = suite('replaced versions')

const pin = (name: string, lifetimeMs: number) => ({ name, lifetimeMs }) as Pin

spare('pins are listed once a minute, however many names are updated', async () => {
  let looks = 0
  let nowMs = 0
  const pins = [pin(sparedLabel('a', 1), SPARED_MS), pin(sparedLabel('a', 2), SPARED_MS), pin('a@3', 0)]
  const list = () =>
    listOf(async function* () {
      looks++
      yield* pins
    })
  const counts = sparedCounts(list, () => nowMs)
  assert.equal(await Promise.all(['a', 'b', 'a'].map((name) => counts.of(name, undefined))), [2, 0, 2])
  counts.add('b')
  assert.is(await counts.of('b', undefined), 1, 'its own are counted')
  assert.is(looks, 1)
  nowMs = 61_000
  assert.is(await counts.of('b', undefined), 0)
  assert.is(looks, 2)
})

spare('a failed listing is retried', async () => {
  let looks = 0
  const list = () =>
    listOf(async function* (): AsyncGenerator<Pin> {
      if (looks++ === 0) throw new Error('away')
      yield pin('else', 0)
    })
  const counts = sparedCounts(list, () => 0)
  await counts.of('a', undefined).then(
    () => assert.unreachable(),
    () => {}
  )
  assert.is(await counts.of('a', undefined), 0)
})

spare.run()
