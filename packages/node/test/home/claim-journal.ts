import { type FileHandle, open, readFile, truncate } from 'node:fs/promises'
import { join } from 'node:path'
import type { BlockKey } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { KEY_ROWS, openClaimJournal } from '../../src/home/claim-journal.ts'
import { temporary } from '../support/home.ts'
import { scoped } from '../support/scope.ts'

const journals = suite('claim journal')

journals(
  'a file that is cut at any byte yields its complete rows',
  scoped(async (use) => {
    const directory = join(use(await temporary()).path, 'new')
    const [journal, path] = [openClaimJournal(directory, KEY_ROWS), join(directory, 'file')]
    const keys = ['aabb', 'ccdd'] as BlockKey[]
    for (const key of keys) await journal.append('file', [key])
    assert.is(await readFile(path, 'hex'), '02aabb02ccdd')
    for (let bytes = 6; bytes >= 0; bytes--) {
      await truncate(path, bytes)
      assert.equal([...(await journal.read('file'))].flat(), keys.slice(0, Math.floor(bytes / 3)))
    }
  })
)

journals(
  'a partial append is undone, also on Windows, where a handle that appends cannot truncate',
  scoped(async (use) => {
    const directory = use(await temporary()).path
    const [journal, path] = [openClaimJournal(directory, KEY_ROWS), join(directory, 'file')]
    await journal.append('file', ['aabb'] as BlockKey[])
    const handle = await open(path)
    await handle.close()
    const files = Object.getPrototypeOf(handle) as FileHandle
    const { appendFile } = files
    files.appendFile = async function (this: FileHandle, rows) {
      this.truncate = () => Promise.reject(new Error('EPERM'))
      await appendFile.call(this, (rows as Uint8Array).subarray(0, 2))
      throw new Error('ENOSPC')
    }
    try {
      const error = await journal.append('file', ['ccdd'] as BlockKey[]).catch((error) => error)
      assert.is(error.message, 'ENOSPC')
    } finally {
      files.appendFile = appendFile
    }
    assert.is(await readFile(path, 'hex'), '02aabb')
  })
)

journals.run()
