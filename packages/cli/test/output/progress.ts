import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { width } from '../../src/output/format.ts'
import { bar, during, fit, getLine, liveLine, putLine } from '../../src/output/progress.ts'

const progress = suite('progress')

progress('a bar is full only when all is done', () => {
  assert.is(bar(0, 10), '░░░░░░░░░░')
  assert.is(bar(7, 10), '███████░░░')
  assert.is(bar(999, 1000), '█████████░')
  assert.is(bar(10, 10), '██████████')
  assert.is(bar(11, 10), '██████████')
  assert.is(bar(0, 0), '░░░░░░░░░░')
})

progress('put shows the durable bytes, their rate and the remaining time', () => {
  const state = { stored: 0.6e9, total: 1.2e9, perSecond: 100e6, elapsedMs: 7_000 }
  assert.is(putLine(state), 'stored █████░░░░░ 600 MB/1.2 GB in 7.0 s · 100 MB/s · ETA 6.0 s')
})

progress('put of unknown length has no bar and no ETA', () => {
  const state = { stored: 5e6, total: undefined, perSecond: 1e6, elapsedMs: 5_000 }
  assert.is(putLine(state), 'stored 5.0 MB in 5.0 s · 1.0 MB/s')
})

progress('get shows the position at which it resumed', () => {
  const state = { done: 61e6, total: 100e6, resumed: 61e6, perSecond: 0 }
  assert.is(getLine(state), 'resumed at 61 % ██████░░░░ 61.0 MB/100 MB')
  assert.match(getLine({ ...state, resumed: 0, perSecond: 39e6 }), /^getting .* · 39.0 MB\/s · ETA 1.0 s$/)
})

progress('a line never wraps', () => {
  const line = 'hashing ██████████ 日本語 '.repeat(10)
  for (const columns of [10, 40, 80]) assert.ok(width(fit(line, columns)) < columns)
  assert.is(fit('short', 80), 'short')
})

function recorder(): { stream: NodeJS.WriteStream; written: string[] } {
  const written: string[] = []
  const stream = { columns: 80, write: (text: string) => written.push(text) > 0 }
  return { stream: stream as unknown as NodeJS.WriteStream, written }
}

progress('a disabled line draws nothing, and a drawn one is erased', () => {
  const off = recorder()
  const silent = liveLine(off.stream, false)
  silent.show(() => 'x')
  silent.clear()
  assert.equal(off.written, [])
  const on = recorder()
  const live = liveLine(on.stream, true)
  live.show(() => 'one')
  live.show(() => 'too soon')
  live.clear()
  live.clear()
  assert.equal(on.written, ['\r\u001b[2Kone', '\r\u001b[2K'])
})

progress('elapsed time is shown at once and erased on success or failure', async () => {
  const output: string[] = []
  const live = {
    enabled: true,
    show: (line: () => string) => output.push(line()),
    clear: () => output.push('')
  }
  assert.is(await during(live, 'stopping', async () => 'done'), 'done')
  assert.is(output.length, 2)
  assert.match(output[0] ?? '', /^stopping: \d/)
  assert.is(output[1], '')
  const failed = during(live, 'stopping', () => Promise.reject(new Error('no')))
  assert.is(await failed.catch(({ message }: Error) => message), 'no')
  assert.is(output.at(-1), '')
})

progress.run()
