import { constants } from 'node:os'
import { CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { fullError, isErrno, storeError } from '../../src/segments/disk-errors.ts'

const faults = suite('fault')

const TABLE = [
  ['ENOSPC', 'FULL'],
  ['EDQUOT', 'FULL'],
  ['EFBIG', 'FULL'],
  ['EROFS', 'READ_ONLY'],
  ['EMFILE', 'TOO_MANY_FILES'],
  ['EIO', 'DISK_FAILED'],
  ['LEVEL_CORRUPTION', 'STORE_DAMAGED']
] as const

for (const [errno, code] of TABLE) {
  faults(`${errno} is ${code}`, () => {
    const cause = Object.assign(new Error('no'), { code: errno })
    const error = storeError(new Error('outer', { cause }), 'cannot write')
    assert.is(error.code, code)
    assert.ok(error.hint)
    assert.ok(isErrno(error, errno))
  })
}

faults('an exceeded quota is FULL, although Node knows only its errno', () => {
  const { EDQUOT } = constants.errno
  const cause = Object.assign(new Error('no'), { errno: -EDQUOT, code: `Unknown system error -${EDQUOT}` })
  assert.is(storeError(cause, 'cannot write').code, 'FULL')
  assert.ok(isErrno(cause, 'EDQUOT'))
})

faults('the error texts of LevelDB map to the same codes', () => {
  const error = storeError(
    new Error('IO error: /x/000005.log: No space left on device'),
    'cannot write the index'
  )
  assert.is(error.code, 'FULL')
  const outer = new Error('Database failed to open', { cause: error.cause })
  assert.is(storeError(outer, 'cannot lock it').message, 'cannot lock it: no space left on device')
})

faults('an error that already has a code is unchanged', () => {
  const error = new CairnError('NOT_FOUND', 'no')
  assert.is(storeError(error, 'cannot'), error)
})

faults('the error for a full store has a hint', () => {
  assert.ok(fullError(5).hint?.includes('capacity'))
})

faults.run()
