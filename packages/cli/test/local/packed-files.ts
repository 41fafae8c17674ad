import { readdirSync, readFileSync, statSync, truncateSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { isUnpacked, unpackFiles } from '../../src/local/packed-files.ts'
import { inTempFolder } from '../support/run.ts'

const packed = suite('packed files')

const FILES = ['a', 'b', 'sub/c'].map((path) => ({ path, bytes: path.length }))
const read = (path: string) => Buffer.from(path)

packed('an unpack that is overtaken removes nothing that the other process is loading', () =>
  inTempFolder(async (folder) => {
    let loading: number | undefined
    unpackFiles(folder, FILES, (path) => {
      unpackFiles(folder, FILES, read)
      loading ??= statSync(join(folder, 'sub/c')).ino
      return read(path)
    })
    assert.is(statSync(join(folder, 'sub/c')).ino, loading)
    assert.equal(readdirSync(folder).sort(), ['a', 'b', 'sub'])
    assert.ok(isUnpacked(folder, FILES))
  })
)

packed('a truncated file is unpacked again, and a failure leaves no partial file', () =>
  inTempFolder(async (folder) => {
    unpackFiles(folder, FILES, read)
    truncateSync(join(folder, 'sub/c'), 1)
    assert.not(isUnpacked(folder, FILES))
    unpackFiles(folder, FILES, read)
    assert.is(readFileSync(join(folder, 'sub/c'), 'utf8'), 'sub/c')
    assert.throws(() => unpackFiles(folder, [{ path: 'sub', bytes: -1 }], read), /EISDIR/)
    assert.equal(readdirSync(folder).sort(), ['a', 'b', 'sub'])
  })
)

packed.run()
