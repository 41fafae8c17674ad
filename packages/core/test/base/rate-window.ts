import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { rateWindow } from '../../src/base/rate-window.ts'

test('the rate is steady when a block takes half a minute', () => {
  const speed = rateWindow()
  for (let second = 0; second < 600; second++) {
    speed.add(Math.floor(second / 30) * 900_000, second * 1_000)
    assert.is(speed.perSecond(), second < 30 ? 0 : 30_000)
  }
})

test('the rate covers the last few seconds, so a stall is visible', () => {
  const speed = rateWindow()
  assert.is(speed.perSecond(), 0)
  for (let second = 0; second <= 10; second++) speed.add(second * 100, second * 1_000)
  assert.is(speed.perSecond(), 100)
  for (let second = 11; second <= 17; second++) speed.add(1_000, second * 1_000)
  assert.is(speed.perSecond(), 0)
})

test('the rate is right at thousands of readings a second', () => {
  const speed = rateWindow()
  for (let i = 0; i <= 80_000; i++) speed.add(i < 20_000 ? i : 3 * i, i / 10)
  assert.is(Math.round(speed.perSecond()), 30_000)
})

test.run()
