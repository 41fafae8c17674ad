/** Retention policy for the replaced versions of a name. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  isReplacedVersion,
  REPLACED_MAX,
  replacedVersionLabel,
  shouldRetainReplaced
} from '../../../src/refs/rules/replaced-versions.ts'

const sparing = suite('replaced versions')

sparing('content is retained if an update discards more than half of it', () => {
  const photos = { bytes: 1_000, newBytes: 1_000, retainedVersions: 0 }
  for (const [stays, kept] of [
    [0, true],
    [499, true],
    [500, false],
    [1_000, false]
  ] as const)
    assert.is(shouldRetainReplaced({ ...photos, stays }), kept, `${stays} of 1,000 stay`)
  assert.is(
    shouldRetainReplaced({ bytes: 0, stays: 0, newBytes: 9, retainedVersions: 0 }),
    false,
    'nothing was there'
  )
})

sparing(
  'a name that changes completely retains a few versions, and always the one before a failed dump',
  () => {
    const dump = { bytes: 1_000, stays: 0, retainedVersions: REPLACED_MAX }
    assert.is(shouldRetainReplaced({ ...dump, newBytes: 990 }), false)
    assert.is(shouldRetainReplaced({ ...dump, newBytes: 20 }), true)
  }
)

sparing('a replaced version is recognized by its pin label, unless the pin never expires', () => {
  const pin = { name: replacedVersionLabel('my photos@home', 3), lifetimeMs: 1 }
  assert.ok(isReplacedVersion(pin))
  assert.ok(isReplacedVersion(pin, 'my photos@home'))
  assert.not.ok(isReplacedVersion(pin, 'my photos'))
  assert.not.ok(isReplacedVersion({ ...pin, lifetimeMs: 0 }))
  assert.not.ok(isReplacedVersion({ name: 'photos/', lifetimeMs: 1 }))
})

sparing.run()
