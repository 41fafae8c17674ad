import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { visibleRows } from '../../src/text/versions.ts'

const past = suite('past')

past('earlier states are hidden only while their name exists', () => {
  const ref = {}
  const pins = ['photos@7', 'photos@2026-01-31T120000', 'me@home', 'films@2'].map((name) => ({
    name,
    ref: undefined
  }))
  const shown = visibleRows([{ name: 'photos', ref }, { name: 'copies-of-this-network', ref }, ...pins]).map(
    ({ name }) => name
  )
  assert.equal(shown, ['photos', 'me@home', 'films@2'])
})

past.run()
