import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { memberLines, nameLines } from '../../src/text/activity.ts'
import { type Point, rateOf, withPoint } from '../../src/text/repair-history.ts'

const story = suite('story')

story('each step of a node failure is logged once', () => {
  const seen = (state: 'alive' | 'suspect' | 'dead') => [{ id: 'a', name: 'amber-fox', state }] as never
  const steps = ['alive', 'alive', 'suspect', 'dead', 'dead', 'alive'] as const
  const lines = steps.slice(1).flatMap((state, i) => memberLines(seen(steps[i] as 'alive'), seen(state), 1))
  assert.equal(
    lines.map(({ text }) => text),
    ['amber-fox is not responding.', 'amber-fox is offline.', 'amber-fox is online.']
  )
})

story('added, changed and removed names are logged', () => {
  const before = [
    { key: '1', name: 'photos', root: 'a' },
    { key: '2', name: 'notes', root: 'b' }
  ]
  const now = [
    { key: '1', name: 'photos', root: 'c' },
    { key: '3', name: 'films', root: 'd' }
  ]
  assert.equal(
    nameLines(before, now, 1).map(({ text }) => text),
    ['photos was updated.', 'films was added.', 'notes was removed.']
  )
})

story('the rate of a repair counts from the loss, not from before it', () => {
  const attempts = [0, 0, 90, 80, 60, 40].map(
    (mb, i): Point => ({ atMs: 1_000 * i, blocks: 1, bytes: 1e6 * mb })
  )
  const course = attempts.reduce(withPoint, [] as readonly Point[])
  assert.is(rateOf(course), 50e6 / 3)
  assert.is(rateOf(course.slice(0, 3)), 0)
})

story.run()
