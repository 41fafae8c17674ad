import fs from 'node:fs/promises'
import { syncBuiltinESMExports } from 'node:module'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { renameWithRetry } from '../../src/disk/rename.ts'

const renames = suite('rename')

/** Renames on a system whose first attempts fail with these codes. Returns the outcome and the attempts. */
async function outcome(system: NodeJS.Platform, codes: readonly string[]): Promise<[string, number]> {
  const [{ platform }, { rename }] = [process, fs]
  let attempts = 0
  fs.rename = async () => {
    const code = codes[attempts++]
    if (code !== undefined) throw Object.assign(new Error(code), { code })
  }
  Object.defineProperty(process, 'platform', { value: system })
  syncBuiltinESMExports()
  try {
    await renameWithRetry('from', 'to', [0, 0, 0])
    return ['renamed', attempts]
  } catch (error) {
    return [(error as Error).message, attempts]
  } finally {
    fs.rename = rename
    Object.defineProperty(process, 'platform', { value: platform })
    syncBuiltinESMExports()
  }
}

renames('on Windows, a file that another program has open is replaced once it is closed', async () => {
  assert.equal(await outcome('win32', []), ['renamed', 1])
  assert.equal(await outcome('win32', ['EPERM', 'EBUSY', 'EACCES']), ['renamed', 4])
})

renames('a lasting refusal is reported, and no other error is retried', async () => {
  assert.equal(await outcome('win32', Array(9).fill('EPERM')), ['EPERM', 4])
  assert.equal(await outcome('win32', ['ENOENT']), ['ENOENT', 1])
  assert.equal(await outcome('linux', ['EPERM']), ['EPERM', 1])
})

renames.run()
