/** Conversion between typed names and their form in records. */
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { fromRefName, isRefName, toRefName } from '../../../src/refs/rules/name.ts'

const name = suite('name')

name('names are normalized, so that those that look the same are one', () => {
  assert.is(toRefName('été'), toRefName('e\u0301te\u0301'))
  assert.is(toRefName(' My photos '), 'My%20photos')
  assert.is(toRefName('photos/2024 @home'), 'photos%2F2024%20%40home')
  assert.is(toRefName('100%'), '100%')
  assert.is(toRefName('photos'), 'photos', 'what a record can have is left as it is')
})

name('control characters, empty names and long names are refused', () => {
  for (const typed of ['', '  ', '.', '..', 'a\nb', 'a\u202eb', 'x'.repeat(256), 'a\0']) {
    assert.throws(() => toRefName(typed), /BAD_NAME|is not a valid name/, JSON.stringify(typed))
  }
})

name('every typed name round-trips, and is valid for every version', () => {
  const typed = fc.string({
    unit: fc.constantFrom('a', 'é', ' ', '/', '@', '%', '2', '0', '5', 'F'),
    minLength: 1
  })
  fc.assert(
    fc.property(typed, (text) => {
      fc.pre(text.trim() !== '' && text.length < 60)
      const written = toRefName(text)
      assert.ok(isRefName(written), written)
      assert.is(fromRefName(written), text.trim().normalize('NFC'))
    }),
    { seed: 1, numRuns: 500 }
  )
})

name.run()
