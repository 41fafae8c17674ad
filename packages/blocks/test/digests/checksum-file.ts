/** Checksum files in the exact output format of each tool. */
import { CairnError } from '@cairn/core'
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { parseSums } from '../../src/digests/checksum-file.ts'
import { formatSum, type Sum } from '../../src/digests/checksum-line.ts'
import { DIGEST_NAMES, DIGESTS } from '../../src/digests/digests.ts'
import { decodeText } from '../../src/text/text.ts'

const files = suite('checksum files')
const A = 'E3B0C44298FC1C149AFBF4C8996FB92427AE41E4649B934CA495991B7852B855'
const B = 'BA7816BF8F01CFEA414140DE5DAE2223B00361A396177A9CB410FF61F20015AD'
const LONG = `${A}${B}`
const a = A.toLowerCase()
const sum = (path: string, hex = a, name: Sum['name'] = 'sha256') => ({ path, name, hex })

files('Windows formats are parsed: Get-FileHash as table, list and CSV, and certutil', () => {
  const table = `
Algorithm       Hash                                                                   Path
---------       ----                                                                   ----
SHA256          ${A}       C:\\Users\\ann\\a b.txt
SHA256          ${B}       C:\\Users\\ann\\b.txt

`
  const list = `

Algorithm : SHA256
Hash      : ${A}
Path      : C:\\Users\\ann\\a b.txt

Algorithm : SHA512
Hash      : ${LONG.slice(0, 67)}
            ${LONG.slice(67)}
Path      : C:\\Users\\ann\\a very long name that does not fit into the width of${' '}
            a console.txt

`
  const csv = `#TYPE Microsoft.PowerShell.Commands.FileHashInfo
"Algorithm","Hash","Path"
"SHA256","${A}","C:\\a ""b"", c.txt"
`
  const spaced = a.replace(/(..)(?!$)/g, '$1 ')
  const certutil = (hex: string, of: string) =>
    `SHA256 hash of ${of}a.txt:\r\n${hex}\r\nCertUtil: -hashfile command completed successfully.\r\n`
  assert.equal(parseSums(table), [
    sum('C:\\Users\\ann\\a b.txt'),
    sum('C:\\Users\\ann\\b.txt', B.toLowerCase())
  ])
  assert.equal(parseSums(list.replaceAll('\n', '\r\n')), [
    sum('C:\\Users\\ann\\a b.txt'),
    sum(
      'C:\\Users\\ann\\a very long name that does not fit into the width of a console.txt',
      LONG.toLowerCase(),
      'sha512'
    )
  ])
  assert.equal(parseSums(csv), [sum('C:\\a "b", c.txt')])
  assert.equal(parseSums(certutil(a, '')), [sum('a.txt')])
  assert.equal(parseSums(certutil(spaced, 'file ') + certutil(a, '')), [sum('a.txt'), sum('a.txt')])
  assert.throws(
    () => parseSums(table.replace('a b.txt', 'a long na...')),
    (error: unknown) => CairnError.is(error, 'BAD_REQUEST') && /truncated a name/.test(error.message)
  )
})

files('single spaces, tabs, OpenSSL output, bare digests and PGP-signed lists are parsed', () => {
  for (const line of [`${A} a.txt`, `${a}\ta.txt`, `SHA2-256(a.txt)= ${a}`, `SHA256 (a.txt) = ${a} `]) {
    assert.equal(parseSums(`${line}\r\n`), [sum('a.txt')], line)
  }
  assert.equal(parseSums(`${A}  \n`), [sum('')])
  const signed = `-----BEGIN PGP SIGNED MESSAGE-----
Hash: SHA256

# a.txt: 0 bytes
SHA256 (a.txt) = ${a}
-----BEGIN PGP SIGNATURE-----

iQIzBAEBCAAdFiEE
-----END PGP SIGNATURE-----
`
  assert.equal(parseSums(signed), [sum('a.txt')])
})

files('any list round-trips in every encoding that editors save', () => {
  const sums = fc.array(
    fc.record({
      path: fc.string({ unit: 'grapheme', minLength: 1 }).filter((path) => !/^[ *]/.test(path)),
      name: fc.constantFrom(...DIGEST_NAMES),
      digit: fc.constantFrom(...'0123456789abcdef')
    }),
    { minLength: 1, maxLength: 5 }
  )
  fc.assert(
    fc.property(sums, fc.boolean(), fc.constantFrom('utf8', 'utf16le', 'utf16be'), (some, tag, encoding) => {
      const wanted = some.map(({ path, name, digit }) => ({
        path,
        name,
        hex: digit.repeat(2 * DIGESTS[name])
      }))
      const text = `\ufeff${wanted.map((one) => formatSum(one, { tag })).join('\r\n')}\r\n`
      const bytes = Buffer.from(text, encoding === 'utf8' ? 'utf8' : 'utf16le')
      if (encoding === 'utf16be') bytes.swap16()
      assert.equal(parseSums(decodeText(bytes, { what: 'it', names: true })), wanted)
    }),
    { seed: 18 }
  )
})

files('UTF-16 without a BOM is refused; invalid bytes are kept as names or refused', () => {
  const what = 'SUMS'
  const isRefusal = (error: unknown) =>
    CairnError.is(error, 'BAD_REQUEST') && /SUMS is neither .* byte-order mark/.test(error.message)
  for (const names of [false, true]) {
    for (const text of ['a = 1\n', 'café\n']) {
      assert.throws(() => decodeText(Buffer.from(text, 'utf16le'), { what, names }), isRefusal)
      assert.throws(() => decodeText(Buffer.from(text, 'utf16le').swap16(), { what, names }), isRefusal)
    }
  }
  assert.is(decodeText(new Uint8Array(0), { what }), '')
  assert.is(decodeText(Buffer.from('a\rb\r'), { what }), 'a\nb\n')
  const latin = Buffer.from('caf\xe9', 'latin1')
  assert.is(decodeText(latin, { what, names: true }), 'caf\uefe9')
  assert.throws(() => decodeText(latin, { what }), isRefusal)
})

files.run()
