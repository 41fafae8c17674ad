// beside others
/** The listed adapters of a bucket write use no timer or randomness, which belong to decisions in core. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { importsOf, lineAt, read } from './source.ts'
import { none, textOf } from './tree.ts'

const ADAPTERS = [
  'packages/node/src/buckets/batch.ts',
  'packages/node/src/buckets/buckets.ts',
  'packages/node/src/buckets/client-commit.ts',
  'packages/node/src/buckets/committer.ts',
  'packages/node/src/buckets/forwarding.ts',
  'packages/node/src/buckets/log.ts',
  'packages/node/src/buckets/log-entries.ts',
  'packages/node/src/buckets/log-storage.ts',
  'packages/node/src/buckets/settings.ts',
  'packages/client/src/upload/encrypted-bucket.ts'
]
const TIMER_OR_RANDOM = /\b(?:set(?:Timeout|Interval|Immediate)|performance|timeout|\w*[rR]andom\w*)\b/g
const THEIR_MODULES = /^node:(?:timers|crypto)|\/(?:wait|within|coalesce)\.ts$/

function findings(path: string, text: string): string[] {
  const source = read(text)
  const calls = [...source.code.matchAll(TIMER_OR_RANDOM)].map(({ index }) => lineAt(source.code, index))
  const imports = importsOf(source).filter(({ from = '' }) => THEIR_MODULES.test(from))
  return [...calls, ...imports.map(({ line }) => line)].map((line) => `${path}:${line}`)
}

const commitPath = suite('commit path')

commitPath('timers and random calls are found, except in comments', () => {
  for (const code of ['setTimeout(f)', 'Math.random()', 'randomInt(9)', "import { a } from './wait.ts'"]) {
    assert.equal(findings('x', `// setTimeout\n${code}`), ['x:2'], code)
  }
})

commitPath('its adapters have no timer and no random call', () => {
  none(
    ADAPTERS.flatMap((path) => findings(path, textOf(path))),
    'decide it in packages/core/src/buckets, with the Runtime that is passed in'
  )
})

commitPath.run()
