import { DIGEST_NAMES, type Digested, digestsOf, parseCid } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { expectation } from '../../src/upload/expect.ts'

const expect = suite('expect')
const CID = parseCid('bafkreicouv3sksjuzxb3rbb6rziy6duakk2aikegsmtqtz5rsuppjorxsa')

async function fileOf(path: string): Promise<Digested> {
  return { path, cid: CID, size: 1, digests: await digestsOf([Buffer.from(path)], DIGEST_NAMES) }
}

/** The error from checking these files against the list, if any. */
async function check(
  sums: string,
  paths: readonly string[],
  {
    name = 'pics/',
    except = undefined as string | undefined,
    root = 'directory' as 'file' | 'directory'
  } = {}
): Promise<string> {
  const expected = expectation({ sums, ...(except === undefined ? {} : { except }) }, name)
  for (const path of paths) expected.see(await fileOf(path))
  try {
    expected.end(root)
    return ''
  } catch (error) {
    assert.ok(CairnError.is(error, 'DIGEST_MISMATCH'), String(error))
    return error.message
  }
}

const sha256 = async (path: string) => (await fileOf(path)).digests.sha256 as string

expect('listed names match across path conventions', async () => {
  const files = ['sub/café.txt', 'b.txt']
  const [a, b] = [await sha256('sub/café.txt'), await sha256('b.txt')]
  const lists = {
    'from inside': ['sub/café.txt', 'b.txt'],
    'with ./': ['./sub/café.txt', './b.txt'],
    'from beside': ['pics/sub/café.txt', 'pics/b.txt'],
    'on Windows': ['sub\\café.txt', '.\\b.txt'],
    'on a Mac': ['sub/cafe\u0301.txt', 'b.txt'],
    'with spaces behind': ['sub/café.txt  ', 'b.txt '],
    'from the root of Windows': ['C:\\Users\\ann\\pics\\sub\\café.txt', 'C:\\Users\\ann\\pics\\b.txt'],
    'from the root, before it was renamed': ['/srv/old/sub/café.txt', '/srv/old/b.txt']
  }
  for (const [how, [first, second]] of Object.entries(lists)) {
    assert.is(await check(`${a}  ${first}\n${b}  ${second}\n`, files), '', how)
    assert.match(await check(`${b}  ${first}\n${b}  ${second}\n`, files), /café\.txt: sha256 is/, how)
  }
  assert.match(await check(`${a}  sub/café.txt\n`, files), /b\.txt: not listed/)
  assert.match(await check(`${a}  sub/café.txt\n${b}  b.txt\n${b}  c\n`, files), /c: listed, but missing/)
})

expect('an exact name takes precedence over a normalized one', async () => {
  const [a, b] = [await sha256('a\\b'), await sha256('a/b')]
  assert.is(await check(`${b}  a/b\n\\${a}  a\\\\b\n`, ['a/b', 'a\\b']), '')
})

expect('the checksum file is not checked against its own entry', async () => {
  const [a, b] = [await sha256('a'), await sha256('b')]
  assert.is(await check(`${b}  SUMS\n${a}  a\n`, ['SUMS', 'a'], { except: 'SUMS' }), '')
})

expect('a single file is matched by its name, or by a nameless digest', async () => {
  const hex = await sha256('a.iso')
  const one = { name: 'a.iso', root: 'file' } as const
  for (const sums of [
    `${hex}`,
    `${hex}  -`,
    `SHA2-256(stdin)= ${hex}`,
    `${hex}  D:\\get\\a.iso`,
    `${hex} a.iso`
  ]) {
    assert.is(await check(sums, ['a.iso'], one), '', sums)
  }
  assert.match(await check(`${hex}  other.iso`, ['a.iso'], one), /not listed/)
  assert.match(await check(hex, ['a', 'b']), /without a name/)
})

expect('any tree matches its own list, and no different one', async () => {
  const name = fc.stringMatching(/^[a-zé\\ .]{1,6}$/).filter((one) => !/^\.*$/.test(one))
  const paths = fc.uniqueArray(
    fc.array(name, { minLength: 1, maxLength: 3 }).map((names) => names.join('/')),
    {
      minLength: 1,
      maxLength: 5
    }
  )
  await fc.assert(
    fc.asyncProperty(paths, async (all) => {
      const lines = await Promise.all(
        all.map(async (path) => {
          const escaped = path.replaceAll('\\', '\\\\')
          return `${escaped === path ? '' : '\\'}${await sha256(path)}  ${escaped}`
        })
      )
      assert.is(await check(lines.join('\n'), all), '')
      assert.is.not(await check(lines.join('\n'), all.slice(1)), '')
    }),
    { seed: 18, numRuns: 60 }
  )
})

expect.run()
