/** The journal's file handle on a hung disk. Since Node 25, collecting an open one ends the process. */
// own process
import fs, { type FileHandle } from 'node:fs/promises'
import { syncBuiltinESMExports } from 'node:module'
import { setImmediate } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { CairnError } from '@cairn/core'
import { Watchdog } from '@cairn/store'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { forgetReserve, registerReserve } from '../../src/base/disk-reserve.ts'
import { createRefJournal, readJournals } from '../../src/home/ref-journal.ts'
import { temporary } from '../support/home.ts'

const ID = '0'.repeat(64)

setFlagsFromString('--expose-gc')
const collectGarbage = runInNewContext('gc') as () => void

interface Disk {
  path: string
  /** The handle of the first file, once the disk has opened it. */
  handle?: WeakRef<FileHandle>
  answer(): Promise<void>
}

/** A disk that hangs while it opens its first file. */
async function withHangingDisk(use: (disk: Disk) => Promise<void>): Promise<void> {
  const home = await temporary()
  const watchdog = new Watchdog(home.path)
  const answered = Promise.withResolvers<void>()
  const disk: Disk = {
    path: home.path,
    answer() {
      answered.resolve()
      return watchdog.answered()
    }
  }
  const { open } = fs
  fs.open = async (...args) => {
    fs.open = open
    syncBuiltinESMExports()
    const handle = await open(...args)
    disk.handle = new WeakRef(handle)
    while (watchdog.error === undefined) watchdog.tick()
    await answered.promise
    return handle
  }
  syncBuiltinESMExports()
  registerReserve(home.path, async () => {}, watchdog)
  try {
    await use(disk)
  } finally {
    forgetReserve(home.path)
    await home[Symbol.asyncDispose]()
  }
}

async function assertHangs(call: Promise<void>): Promise<void> {
  assert.ok(CairnError.is(await call.catch((error: unknown) => error), 'DISK_FAILED'))
}

test('a file that opens after its write was given up is closed by the next write', () =>
  withHangingDisk(async (disk) => {
    const journal = createRefJournal(disk.path)
    await assertHangs(journal.add(ID, Uint8Array.of(1)))
    const handle = disk.handle?.deref()
    await disk.answer()
    await journal.add(ID, Uint8Array.of(2))
    await journal.close()
    assert.is(handle?.fd, -1)
    assert.equal([...(await readJournals(disk.path)).keys()], [ID])
  }))

test('the file of a journal that could not be closed is not left to the garbage collector', () =>
  withHangingDisk(async (disk) => {
    const abandonJournal = async (): Promise<void> => {
      const journal = createRefJournal(disk.path)
      await assertHangs(journal.add(ID, Uint8Array.of(1)))
      await assertHangs(journal.close())
    }
    await abandonJournal()
    await disk.answer()
    await setImmediate()
    collectGarbage()
    const handle = disk.handle?.deref()
    assert.ok(handle)
    await handle.close()
  }))

test.run()
