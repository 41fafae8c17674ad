import { chmod, open, readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { runInNewContext } from 'node:vm'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { errnoOf, makePrivate, syncDirectory, writeAtomically } from '../../src/base/files.ts'
import { temporary } from '../support/home.ts'

const files = suite('files')

files('the errno is read from an error of any realm', () => {
  const foreign: unknown = runInNewContext("Object.assign(new Error('no'), { code: 'ENOENT' })")
  assert.is(errnoOf(foreign), 'ENOENT')
  assert.is(errnoOf(new Error('no')), undefined)
  assert.is(errnoOf({ code: 'ENOENT' }), undefined)
})

files('a disk without file modes is usable, and reported as not private', async () => {
  if (process.platform === 'win32') return console.log('SKIPPED: Windows has no file modes')
  const home = await temporary()
  const refuses = (code: string) => async (): Promise<void> => {
    throw Object.assign(new Error(code), { code, syscall: 'chmod' })
  }
  try {
    await chmod(home.path, 0o755)
    assert.is(await makePrivate(home.path, refuses('EPERM')), false, 'as Linux says of FAT')
    assert.is(await makePrivate(home.path, refuses('ENOSYS')), false)
    assert.is(await makePrivate(home.path, async () => {}), false, 'as exFAT does on FUSE')
    const failed = await makePrivate(home.path, refuses('EIO')).catch((error) => error)
    assert.is(failed.code, 'BAD_CONFIG')
    assert.is(await makePrivate(home.path), true)
  } finally {
    await home[Symbol.asyncDispose]()
  }
})

/** How often something is synced while `work` runs. */
async function syncsOf(path: string, work: () => Promise<unknown>): Promise<number> {
  const file = await open(path, 'r')
  const kind = Object.getPrototypeOf(file) as { sync(): Promise<void> }
  await file.close()
  const { sync } = kind
  let count = 0
  kind.sync = function (this: unknown) {
    count++
    return sync.call(this)
  }
  try {
    await work()
  } finally {
    kind.sync = sync
  }
  return count
}

files('concurrent callers share one directory sync', async () => {
  const home = await temporary()
  const { path } = home
  try {
    const many = () => Promise.all(Array.from({ length: 50 }, () => syncDirectory(path)))
    assert.is(await syncsOf(path, many), 2, 'the one that ran when the others came, and theirs')
    assert.is(await syncsOf(path, many), 2)
    const name = (n: number) => join(path, `file-${n}`)
    assert.is(await syncsOf(path, () => writeAtomically(name(0), 'text')), 2, 'the file and its directory')
    await Promise.all(Array.from({ length: 50 }, (_, n) => writeAtomically(name(n), `${n}`)))
    assert.is((await readdir(path)).length, 50, 'nothing else is left')
    assert.is(await readFile(name(49), 'utf8'), '49')
  } finally {
    await home[Symbol.asyncDispose]()
  }
})

files('a failed directory sync rejects its caller and its waiters', async () => {
  const home = await temporary()
  await home[Symbol.asyncDispose]()
  const all = await Promise.allSettled([1, 2, 3].map(() => syncDirectory(home.path)))
  assert.equal(
    all.map(({ status }) => status),
    ['rejected', 'rejected', 'rejected']
  )
})

files.run()
