import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { acquireMemoryShare } from '../../src/files/memory-share.ts'

const positions = suite('memory share')

positions('large files share the limit on chunks being hashed', () => {
  const all = Array.from({ length: 9 }, acquireMemoryShare)
  try {
    const shares = all.map((position) => {
      position.grow()
      return position.maxHashing()
    })
    assert.equal(shares, [32, 16, 10, 8, 6, 5, 4, 4, 1])
  } finally {
    for (const position of all) position.release()
  }
})

positions.run()
