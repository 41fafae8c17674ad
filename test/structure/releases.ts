// beside others
/** Only migrations name a release, so that code for old peers and programs cannot accumulate unnoticed. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { filesBelow, none, PACKAGES, textOf } from './tree.ts'

/** It defines `OLDEST_RELEASE`. */
const VERSION_FILE = 'packages/core/src/membership/version.ts'
/** Not part of an IP address, nor the version of a libp2p protocol or of Prometheus's format. */
const RELEASE = /(?<![\w./])0\.[1-9]\d*\.\d+(?!\.?\d)/

function mayNameRelease(path: string): boolean {
  return path === VERSION_FILE || path.includes('/src/migrations/')
}

test('the check finds releases, but no addresses or protocol ids', () => {
  const lines = [
    'up to 0.5.1.',
    "'0.10.0+f4'",
    '127.0.0.1',
    '0.0.0.0',
    '/circuit/relay/0.2.0/hop',
    '0.5 %',
    'version=0.0.4'
  ]
  assert.equal(
    lines.filter((line) => RELEASE.test(line)),
    lines.slice(0, 2)
  )
})

test('only migrations and the version file name a release', () => {
  const paths = PACKAGES.flatMap((name) => filesBelow(`packages/${name}/src`))
  const found = paths
    .filter((path) => !mayNameRelease(path))
    .flatMap((path) =>
      textOf(path)
        .split('\n')
        .flatMap((line, i) => (RELEASE.test(line) ? `${path}:${i + 1}` : []))
    )
  none(
    found,
    'move code that reads old data to src/migrations; for the peers of a release, name OLDEST_RELEASE'
  )
})

test.run()
