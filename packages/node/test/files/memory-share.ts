import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { takeMemoryShare } from '../../src/files/memory-share.ts'

const places = suite('memory share')

places('large files share the limit on chunks being hashed', () => {
  const all = Array.from({ length: 9 }, takeMemoryShare)
  try {
    const shares = all.map((place) => {
      place.grow()
      return place.ahead()
    })
    assert.equal(shares, [32, 16, 10, 8, 6, 5, 4, 4, 1])
  } finally {
    for (const place of all) place.leave()
  }
})

places.run()
