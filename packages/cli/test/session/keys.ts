import { readdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { newSeed } from '@cairn/client'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { keyNames, refMemory, writeSeed } from '../../src/session/keys.ts'
import { ownSecret } from '../../src/session/secret.ts'
import { inTempFolder } from '../support/run.ts'

const keys = suite('signing keys')

keys('the sequence number of a name persists per network and owner', () =>
  inTempFolder(async (home) => {
    const photos = { network: '5'.repeat(32), owner: 'me' as never, name: 'photos' }
    assert.is(await refMemory(home).recall(photos), undefined)
    await refMemory(home).note(photos, { epoch: 0, sequence: 7 })
    await refMemory(home).note(photos, { epoch: 1, sequence: 12 })
    assert.equal(await refMemory(home).recall(photos), { epoch: 1, sequence: 12 })
    assert.is(await refMemory(home).recall({ ...photos, network: '6'.repeat(32) }), undefined)
    assert.equal(await keyNames(home), [])
  })
)

keys('keys are never written to a folder with unrelated files', () =>
  inTempFolder(async (folder) => {
    await writeFile(join(folder, 'letter.txt'), 'dear')
    for (const write of [() => writeSeed(folder, 'mine', newSeed()), () => ownSecret(folder)])
      await write().then(
        () => assert.unreachable(),
        ({ code }) => assert.is(code, 'BAD_CONFIG')
      )
    assert.equal(await readdir(folder), ['letter.txt'])
    const home = join(folder, 'cairn')
    await writeSeed(home, 'mine', newSeed())
    assert.ok((await ownSecret(home)).isNew)
    assert.equal(await keyNames(home), ['mine'])
  })
)

keys.run()
