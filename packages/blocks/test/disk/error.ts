import { readFile } from 'node:fs/promises'
import { constants, tmpdir } from 'node:os'
import { join } from 'node:path'
import { CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { diskError, onDisk } from '../../src/disk/error.ts'

const disk = suite('disk errors')

function failed(code: string): Error {
  return Object.assign(new Error(code), { code, syscall: 'open' })
}

disk('a file system error gets a code, the path and a hint', async () => {
  const path = join(tmpdir(), 'no-such-directory', 'file')
  const error = await onDisk(path, () => readFile(path)).catch((cause: unknown) => cause)
  assert.ok(CairnError.is(error, 'NOT_FOUND'))
  assert.ok(error.message.includes(path) && error.hint !== undefined)
})

disk('full, read-only and out of descriptors are distinguished; other errors are disk failures', () => {
  const codes = {
    ENOSPC: 'FULL',
    [`Unknown system error -${constants.errno.EDQUOT}`]: 'FULL', // what Node calls EDQUOT
    EROFS: 'READ_ONLY',
    EMFILE: 'TOO_MANY_FILES',
    EIO: 'DISK_FAILED'
  }
  for (const [output, ours] of Object.entries(codes)) {
    const error = diskError(failed(output), 'x')
    assert.ok(CairnError.is(error) && error.code === ours, output)
  }
})

disk('programming errors and CairnErrors pass through unchanged', () => {
  const bug = new TypeError('undefined is not a function')
  assert.is(diskError(bug, 'x'), bug)
  const ours = new CairnError('FULL', 'full')
  assert.is(diskError(ours, 'x'), ours)
})

disk.run()
