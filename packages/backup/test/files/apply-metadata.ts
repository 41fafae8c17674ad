/** The record of links, owners and attributes cannot reach outside the target. */
import { mkdir, readFile, stat, symlink, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { applyMetadata } from '../../src/files/apply-metadata.ts'
import { METADATA_FILE } from '../../src/files/posix-metadata.ts'
import { inTempFolder } from '../support/folder.ts'

test('entries outside the target, behind a symlink or with other content are skipped', async () => {
  await inTempFolder(async (folder) => {
    const target = join(folder, 'target')
    await mkdir(target)
    await symlink('..', join(target, 'up'))
    for (const path of ['outside', 'target/a']) await writeFile(join(folder, path), 'same')
    await writeFile(join(target, 'b'), 'other')
    const links = [['a', '../outside', 'up/outside', 'b', 'missing']]
    const record = (metadata: object) => writeFile(join(target, METADATA_FILE), JSON.stringify(metadata))
    await record({ v: 1, links, owners: { '1:1': ['../outside', 'up/outside'] } })
    assert.is(await applyMetadata(target, { hardLinks: true, owners: true }), 6)
    assert.is((await stat(join(target, 'a'))).nlink, 1)
    assert.is(await readFile(join(target, 'b'), 'utf8'), 'other')
    const xattrs = Object.fromEntries(
      ['../outside', 'up/outside', 'up'].map((at) => [at, { 'user.a': 'YQ==' }])
    )
    await record({ v: 1, links: [], owners: {}, xattrs })
    assert.is(await applyMetadata(target, { xattrs: true }), 3)
    await record({
      v: 1,
      links: [],
      owners: {},
      specialBits: { '../outside': 0o4000, 'up/outside': 0o4000, up: 0o4000 }
    })
    assert.is(await applyMetadata(target, { owners: true }), 3)
    await record({ v: 1, links: [[1]], owners: {} })
    assert.is(await applyMetadata(target, {}).catch(({ code }) => code), 'BAD_DAG')
  })
})

test.run()
