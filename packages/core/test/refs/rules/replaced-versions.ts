/** Retention policy for the replaced versions of a name. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { isSpared, isToSpare, SPARED_MAX, sparedLabel } from '../../../src/refs/rules/replaced-versions.ts'

const sparing = suite('replaced versions')

sparing('content is retained if an update discards more than half of it', () => {
  const photos = { bytes: 1_000, newBytes: 1_000, spared: 0 }
  for (const [stays, kept] of [
    [0, true],
    [499, true],
    [500, false],
    [1_000, false]
  ] as const)
    assert.is(isToSpare({ ...photos, stays }), kept, `${stays} of 1,000 stay`)
  assert.is(isToSpare({ bytes: 0, stays: 0, newBytes: 9, spared: 0 }), false, 'nothing was there')
})

sparing(
  'a name that changes completely retains a few versions, and always the one before a failed dump',
  () => {
    const dump = { bytes: 1_000, stays: 0, spared: SPARED_MAX }
    assert.is(isToSpare({ ...dump, newBytes: 990 }), false)
    assert.is(isToSpare({ ...dump, newBytes: 20 }), true)
  }
)

sparing('a replaced version is recognized by its pin label, unless the pin never expires', () => {
  const pin = { name: sparedLabel('my photos@home', 3), lifetimeMs: 1 }
  assert.ok(isSpared(pin))
  assert.ok(isSpared(pin, 'my photos@home'))
  assert.not.ok(isSpared(pin, 'my photos'))
  assert.not.ok(isSpared({ ...pin, lifetimeMs: 0 }))
  assert.not.ok(isSpared({ name: 'photos/', lifetimeMs: 1 }))
})

sparing.run()
