import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { S3Error } from '../../src/s3/errors.ts'
import { childText, documentOf, element, readXml } from '../../src/s3/xml.ts'
import { SEEDED } from '../support/s3-settings.ts'

const xml = suite('xml')

/** What XML 1.0 can hold. */
const text = fc.string({ unit: 'binary' }).map((any) => {
  // biome-ignore lint/suspicious/noControlCharactersInRegex: these are what XML cannot have
  return any.replace(/[\u0000-\u0008\u000b\u000c\u000e-\u001f\ufffe\uffff]/g, '')
})

xml('any text round-trips', () => {
  fc.assert(
    fc.property(text, text, (one, other) => {
      const written = documentOf('Delete', element('Object', element('Key', one)), element('Key', other))
      const root = readXml(Buffer.from(written))
      assert.is(root.name, 'Delete')
      assert.is(childText(root.children[0]!, 'Key'), one)
      assert.is(childText(root, 'Key'), other)
    })
  )
})

xml('like elements are written together at every level, and keep their order', () => {
  fc.assert(
    fc.property(fc.array(fc.constantFrom('Deleted', 'Error', 'Key')), (names) => {
      const children = names.map((name, index) => element(name, index))
      const root = readXml(Buffer.from(documentOf('Result', element('List', ...children), ...children)))
      const expected = [...new Set(names)].flatMap((name) =>
        names.flatMap((other, index) => (other === name ? `${name} ${index}` : []))
      )
      for (const written of [root.children.slice(1), root.children[0]!.children])
        assert.equal(
          written.map(({ name, text }) => `${name} ${text}`),
          expected
        )
    }),
    SEEDED
  )
})

xml('truncated, malformed and oversized XML is refused', () => {
  const refused = [
    '',
    'text',
    '<a>',
    '<a></b>',
    '<a>&unknown;</a>',
    '<!DOCTYPE a [<!ENTITY b "c">]><a>&b;</a>',
    `${'<a>'.repeat(20)}${'</a>'.repeat(20)}`,
    `<a>${'<b/>'.repeat(100_001)}</a>`
  ]
  for (const body of refused) {
    try {
      readXml(Buffer.from(body))
      assert.unreachable(body.slice(0, 40))
    } catch (error) {
      assert.ok(error instanceof S3Error && error.code === 'MalformedXML', String(error))
    }
  }
  assert.throws(() => readXml(Buffer.from([0x3c, 0x61, 0x3e, 0xff, 0x3c, 0x2f, 0x61, 0x3e])))
})

xml.run()
