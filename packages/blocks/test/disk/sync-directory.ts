/** Directory sync: disk failures are reported, but a file system that lacks the call is not a failure. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { syncDirectory } from '../../src/disk/sync-directory.ts'

const syncing = suite('sync directory')

syncing('only unsupported-operation errors are ignored, and the directory is closed', async () => {
  let closed = 0
  const sync = (code: string) =>
    syncDirectory('any', async () => ({
      sync: () => Promise.reject(Object.assign(new Error(code), { code })),
      close: async () => {
        closed++
      }
    }))
  await sync('EINVAL')
  await sync('EIO').then(
    () => assert.unreachable('a failed sync was called done'),
    (error: Error) => assert.is(error.message, 'EIO')
  )
  assert.is(closed, 2)
  await syncDirectory('.')
})

syncing.run()
