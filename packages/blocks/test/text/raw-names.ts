import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { bytesOfName, textOfName } from '../../src/text/raw-names.ts'

const names = suite('raw names')

names('valid UTF-8 is unchanged, and invalid bytes are escaped', () => {
  assert.is(textOfName(Buffer.from('grün/日本')), 'grün/日本')
  assert.is(textOfName(Buffer.from('caf\xe9.txt', 'latin1')), 'caf\uefe9.txt')
  assert.equal([...bytesOfName('caf\uefe9')], [...Buffer.from('caf\xe9', 'latin1')])
})

names('any bytes round-trip, and no two names collide', () => {
  const byte = fc.oneof(fc.integer({ min: 0, max: 255 }), fc.constantFrom(0xee, 0xbe, 0xbf, 0x80, 0xc3, 0xa9))
  const name = fc.array(byte, { maxLength: 12 }).map((bytes) => Uint8Array.from(bytes))
  fc.assert(
    fc.property(name, (bytes) => {
      const text = textOfName(bytes)
      assert.ok(text.isWellFormed())
      assert.equal([...bytesOfName(text)], [...bytes])
    }),
    { seed: 18 }
  )
  // a foreign name that would collide with another on disk keeps its own bytes
  assert.equal([...bytesOfName('\uefc3\uefa9')], [...Buffer.from('\uefc3\uefa9')])
})

names.run()
