import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { forgetReserve, registerReserve, withDiskReserve } from '../../src/base/disk-reserve.ts'

const capacity = suite('disk reserve')

const HOME = '/some/home'
const failure = (code: string): Error => Object.assign(new Error(code), { code, syscall: 'write' })

/** A disk that is full until `make` is called. */
function fullDisk() {
  let made = 0
  let isFull = true
  return {
    made: () => made,
    async make() {
      made++
      await Promise.resolve()
      isFull = false
    },
    async write() {
      if (isFull) throw failure('ENOSPC')
      return 'written'
    }
  }
}

capacity('concurrent writers on a full disk retry after one release of the reserve', async () => {
  const disk = fullDisk()
  registerReserve(HOME, disk.make)
  try {
    const paths = ['refs/one', 'refs/two', 'node.json'].map((name) => join(HOME, name))
    assert.equal(
      await Promise.all(paths.map((path) => withDiskReserve(path, disk.write))),
      paths.fill('written')
    )
    assert.is(disk.made(), 1)
  } finally {
    forgetReserve(HOME)
  }
})

capacity('other errors and other data directories do not release the reserve', async () => {
  const disk = fullDisk()
  registerReserve(HOME, disk.make)
  const thrown = (path: string, write: () => Promise<unknown>) =>
    withDiskReserve(path, write).catch((error: NodeJS.ErrnoException) => error.code)
  try {
    assert.is(await thrown(join(HOME, 'a'), () => Promise.reject(failure('EIO'))), 'EIO')
    assert.is(await thrown('/some/homestead/a', disk.write), 'ENOSPC')
    assert.is(disk.made(), 0)
  } finally {
    forgetReserve(HOME)
  }
  assert.is(await thrown(join(HOME, 'a'), disk.write), 'ENOSPC')
})

capacity.run()
