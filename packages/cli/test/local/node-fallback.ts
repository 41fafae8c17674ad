/**
 * The choice of a Node for a machine whose own is too old.
 * `test/packaging/package.ts` covers the download.
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { newerNode, VERSIONS } from '../../src/local/node-fallback.ts'
import { inTempFolder } from '../support/run.ts'

const fallback = suite('fallback for an old Node')

fallback('it is the first version that starts on this machine', () =>
  inTempFolder(async (cache) => {
    if (process.platform !== 'linux') return console.log('SKIPPED: only Linux has the fallback')
    const install = (version: string | undefined, exitCode: number): string => {
      const bin = join(cache, `node-${version}`, 'node_modules', `node-linux-${process.arch}`, 'bin')
      mkdirSync(bin, { recursive: true })
      writeFileSync(join(bin, 'node'), `#!/bin/sh\nexit ${exitCode}\n`, { mode: 0o755 })
      return join(bin, 'node')
    }
    const [first, second] = VERSIONS.map((version) => install(version, 0))
    const before = { ...process.env }
    process.env.CAIRN_CACHE = cache
    try {
      assert.is(newerNode(), first)
      install(VERSIONS[0], 127) // as the loader exits when a library is missing
      assert.is(newerNode(), second)
      install(VERSIONS[1], 127)
      assert.is(newerNode(), undefined)
    } finally {
      delete process.env.CAIRN_CACHE
      Object.assign(process.env, before)
    }
  })
)

fallback.run()
