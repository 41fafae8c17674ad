import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { targetOf } from '../src/commands/get.ts'
import { inTempFolder } from './support/run.ts'

const target = suite('get target')

target('a file goes into a target folder; a folder becomes the target', () =>
  inTempFolder(async (at) => {
    await mkdir(join(at, 'there'))
    assert.is(await targetOf(join(at, 'there'), 'a.txt', 'file'), join(at, 'there', 'a.txt'))
    assert.is(await targetOf(join(at, 'new.txt'), 'a.txt', 'file'), join(at, 'new.txt'))
    assert.is(await targetOf(`${join(at, 'new')}/`, 'photos', 'directory'), join(at, 'new'))
  })
)

target('a missing parent folder is reported with a mkdir hint', () =>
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
  })
)

target.run()
