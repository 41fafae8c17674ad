/** The path that a download writes. */
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { targetOf } from '../../src/restore/download.ts'
import { inTempFolder } from '../support/folder.ts'

test('a file goes into a target folder; a folder becomes the target', () =>
  inTempFolder(async (at) => {
    await mkdir(join(at, 'there'))
    assert.is(await targetOf(join(at, 'there'), 'a.txt', 'file'), join(at, 'there', 'a.txt'))
    assert.is(await targetOf(join(at, 'new.txt'), 'a.txt', 'file'), join(at, 'new.txt'))
    assert.is(await targetOf(`${join(at, 'new')}/`, 'photos', 'directory'), join(at, 'new'))
  }))

test('a missing parent folder is reported with a mkdir hint', () =>
  inTempFolder(async (at) => {
    const missing = join(at, 'my photos')
    for (const output of [join(missing, 'a.txt'), `${missing}/`]) {
      const error = await targetOf(output, 'a.txt', 'file').then(
        () => assert.unreachable(),
        (error) => error
      )
      assert.is(error.code, 'NOT_FOUND')
      assert.match(error.message, missing)
      assert.match(error.shellHint, `mkdir -p '${missing}'`)
    }
  }))

test.run()
