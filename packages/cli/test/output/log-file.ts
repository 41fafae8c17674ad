import { closeSync } from 'node:fs'
import { mkdir, readdir, readFile, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type LogFile, openLogFile, readLogSince } from '../../src/output/log-file.ts'
import { withoutTime, withTime } from '../../src/output/log-time.ts'
import { inTempFolder } from '../support/run.ts'

const BYTES_MAX = 200

/** One run of a node. */
async function withLog(path: string, use: (log: LogFile) => void): Promise<void> {
  const log = await openLogFile(path, BYTES_MAX)
  try {
    use(log)
    await log.background.flushed()
  } finally {
    closeSync(log.stream.fd)
  }
}

const linesOf = (count: number): string[] => Array.from({ length: count }, (_, i) => `line ${i}\n`)

test('every line gets the time, and JSON stays JSON', () => {
  const time = '1970-01-01T00:00:00.000Z'
  assert.is(withTime('a\n\n  b\n', new Date(0)), `${time} a\n\n${time}   b\n`)
  assert.is(withoutTime(withTime('a\n  b\n')), 'a\n  b\n')
  const value = { v: 1, warning: 'a\u2028b' }
  assert.equal(JSON.parse(withTime(JSON.stringify(value), new Date(0))), { ...value, time })
})

test('a log is bounded and has the latest lines, whether the node runs long or restarts often', async () => {
  const lines = linesOf(40)
  const runsLong = (path: string) =>
    withLog(path, ({ background, stream }) => {
      for (const line of lines) background.write(stream.fd, line)
    })
  const restarts = async (path: string) => {
    for (const line of lines) await withLog(path, ({ stream }) => stream.write(line))
  }
  for (const run of [runsLong, restarts]) {
    await inTempFolder(async (folder) => {
      await run(join(folder, 'node.log'))
      const names = (await readdir(folder)).sort()
      assert.equal(names, ['node.1.log', 'node.log'])
      const texts = await Promise.all(names.map((name) => readFile(join(folder, name), 'utf8')))
      for (const text of texts) assert.ok(text.length < BYTES_MAX + withTime('line 39\n').length, run.name)
      const times = texts.join('').match(/^\d{4}-\S+Z /gm) ?? []
      assert.ok(times.length > 7, run.name)
      assert.is(withoutTime(texts.join('')), lines.slice(-times.length).join(''), run.name)
    })
  }
})

test('the lines of one run are found across a rotation', () =>
  inTempFolder(async (folder) => {
    const path = join(folder, 'node.log')
    await withLog(path, ({ stream }) => stream.write(linesOf(6).join('')))
    const { size } = await stat(path)
    await withLog(path, ({ background, stream }) => {
      for (const line of linesOf(3)) background.write(stream.fd, line)
    })
    assert.ok((await stat(path)).size < size, 'it was rotated')
    assert.is(withoutTime(await readLogSince(path, size)), linesOf(3).join(''))
  }))

test('a log that cannot be copied is truncated, and says so', () =>
  inTempFolder(async (folder) => {
    const path = join(folder, 'node.log')
    await mkdir(join(folder, 'node.1.log'))
    await withLog(path, ({ stream }) => stream.write(linesOf(10).join('')))
    await withLog(path, ({ stream }) => stream.write('next\n'))
    assert.match(
      withoutTime(await readFile(path, 'utf8')),
      /^warning: the older lines .* are lost: .*\nnext\n$/
    )
  }))

test.run()
