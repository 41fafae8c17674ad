// beside others
/**
 * Timeouts, retries and cache ages use a monotonic clock. The wall clock jumps when it is corrected, so a
 * retry due in a second could wait for hours. The modules listed here have no use for wall time at all.
 */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { lineAt, read } from './source.ts'
import { filesBelow, none, textOf } from './tree.ts'

const MEASURED = ['base', 'channels', 'net', 'shell'].map((module) => `packages/node/src/${module}`)
const WALL_CLOCK = /\bDate\s*\.\s*now\b|\bnew\s+Date\s*\(\s*\)/g

function findings(path: string, text: string): string[] {
  const { code } = read(text)
  return [...code.matchAll(WALL_CLOCK)].map(({ index }) => `${path}:${lineAt(code, index)}`)
}

const clock = suite('clock')

clock('the transport and the event loop never read the wall clock', () => {
  assert.equal(findings('x', '// Date.now()\nconst a = Date.now()'), ['x:2'])
  assert.equal(findings('x', 'new Date(0)\nnew Date()'), ['x:2'])
  const paths = MEASURED.flatMap((folder) => filesBelow(folder, '.ts'))
  assert.ok(paths.length > 10, 'they were not found')
  none(
    paths.flatMap((path) => findings(path, textOf(path))),
    'measure with performance.now(): the time of day can be set while the node runs'
  )
})

clock.run()
