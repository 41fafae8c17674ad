import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { memberLines, nameLines } from '../../src/text/activity.ts'
import { type Point, withPoint } from '../../src/text/repair-history.ts'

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

story('added, changed and removed names are logged, unless they are locked', () => {
  const before = [
    { key: '1', name: 'photos', root: 'a' },
    { key: '2', name: 'notes', root: 'b' },
    { key: '4', name: 'Encrypted', root: 'e', isLocked: true }
  ]
  const now = [
    { key: '1', name: 'photos', root: 'c' },
    { key: '3', name: 'films', root: 'd' },
    { key: '5', name: 'Encrypted', root: 'f', isLocked: true }
  ]
  assert.equal(
    nameLines(before, now, 1).map(({ text }) => text),
    ['photos was updated.', 'films was added.', 'notes was removed.']
  )
})

story('a loss is drawn as a step, not as a slope since the previous poll', () => {
  const polls = [0, 90, 80].map((bytes, i): Point => ({ atMs: 1_000 * i, blocks: 1, bytes }))
  const course = polls.reduce(withPoint, [] as readonly Point[])
  assert.is(course.map(({ atMs, bytes }) => `${atMs}:${bytes}`).join(' '), '0:0 999:0 1000:90 2000:80')
})

story.run()
