/** Interoperability with the real coreutils, which define the checksum file format. */
import { execFile } from 'node:child_process'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { parseSums } from '../../src/digests/checksum-file.ts'
import { formatSum, type Sum } from '../../src/digests/checksum-line.ts'
import { DIGEST_NAMES, digestsOf } from '../../src/digests/digests.ts'

const sums = suite('sums')
const run = promisify(execFile)
const NAMES = [
  'plain',
  'two words',
  ' leading',
  '*star',
  'back\\slash',
  'new\nline',
  'é',
  'it) = (s',
  '#hash'
]
const ODD = ['a\rb'] // coreutils before version 9 does not escape it

async function inFolder(use: (path: string, all: Sum[]) => Promise<void>): Promise<void> {
  const path = await mkdtemp(join(tmpdir(), 'cairn-sums-'))
  try {
    const all: Sum[] = []
    for (const [i, name] of [...NAMES, ...ODD].entries()) {
      const content = Buffer.from(`content ${i}`)
      await writeFile(join(path, name), content)
      const digests = await digestsOf([content])
      for (const algorithm of DIGEST_NAMES) {
        all.push({ path: name, name: algorithm, hex: digests[algorithm] as string })
      }
    }
    await use(path, all)
  } finally {
    await rm(path, { recursive: true, force: true })
  }
}

sums('sha256sum, md5sum, sha1sum and sha512sum accept our output, with and without tags', async () => {
  await inFolder(async (path, all) => {
    for (const name of DIGEST_NAMES) {
      for (const tag of [false, true]) {
        const lines = all.filter((sum) => sum.name === name).map((sum) => formatSum(sum, { tag }))
        await writeFile(join(path, 'SUMS'), `${lines.join('\n')}\n`)
        const { stdout } = await run(`${name}sum`, ['-c', '--strict', 'SUMS'], { cwd: path })
        assert.is(stdout.match(/: OK$/gm)?.length, NAMES.length + ODD.length, stdout)
      }
    }
  })
})

sums('coreutils output is parsed: text, binary, tagged, and with escaped names', async () => {
  await inFolder(async (path, all) => {
    for (const name of DIGEST_NAMES) {
      for (const flag of ['--text', '--binary', '--tag']) {
        const { stdout } = await run(`${name}sum`, [flag, '--', ...NAMES, ...ODD], { cwd: path })
        const wanted = all.filter((sum) => sum.name === name)
        assert.equal(parseSums(stdout), wanted, `${name}sum ${flag}`)
      }
    }
  })
})

sums('a line matches the output of coreutils byte for byte', async () => {
  await inFolder(async (path, all) => {
    const { stdout } = await run('sha512sum', ['--', ...NAMES], { cwd: path })
    const ours = all.filter(({ name, path }) => name === 'sha512' && NAMES.includes(path))
    assert.is(ours.map((sum) => `${formatSum(sum)}\n`).join(''), stdout)
  })
})

sums('comments, empty lines and CRLF are read as coreutils reads them', () => {
  const hex = '0'.repeat(32)
  assert.equal(parseSums(`# made by hand\r\n\r\n${hex}  a b\r\n`), [{ path: 'a b', name: 'md5', hex }])
})

sums('an invalid line, an unsupported digest and an empty text are refused with a reason', () => {
  const refused: [string, RegExp][] = [
    [`${'0'.repeat(32)}  a\nnonsense\n`, /line 2 .*nonsense/],
    [`${'0'.repeat(56)}  a\n`, /unsupported kind of checksum: 56 digits/],
    [`SHA224 (a) = ${'0'.repeat(56)}\n`, /unsupported kind of checksum: SHA224/],
    [`\\${'0'.repeat(32)}  bad\\escape\n`, /line 1/],
    ['# nothing\n', /contains no checksums/]
  ]
  for (const [text, message] of refused) {
    assert.throws(
      () => parseSums(text),
      (error: unknown) => CairnError.is(error, 'BAD_REQUEST') && message.test(error.message)
    )
  }
})

sums.run()
