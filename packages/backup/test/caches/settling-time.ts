import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { settlingTimeMs } from '../../src/caches/settling-time.ts'
import { inTempFolder } from '../support/folder.ts'

test('files settle in a minute, or later if the kernel delays its writes', () =>
  inTempFolder(async (folder) => {
    assert.is(await settlingTimeMs(folder), 60_000)
    await writeFile(join(folder, 'dirty_expire_centisecs'), '60000\n')
    await writeFile(join(folder, 'dirty_writeback_centisecs'), '1500\n')
    assert.is(await settlingTimeMs(folder), 640_000)
  }))

test.run()
