import type { BigIntStats } from 'node:fs'
import { copyFile, open, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { CairnError } from '@cairn/core'
import { ClassicLevel } from 'classic-level'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { adopt, FORMAT, identify } from '../../src/segments/identity.ts'
import { entry, inScratch, withStore } from '../scratch.ts'

const identity = suite('identify')

identity('a new directory gets an identity, and keeps it', () =>
  inScratch(async (directory) => {
    const first = await identify(directory, undefined)
    assert.is(first.created, true)
    const second = await identify(directory, undefined)
    assert.is(second.created, false)
    assert.is(second.identity.id, first.identity.id)
    assert.is(second.identity.nonce, first.identity.nonce)
    assert.is(second.identity.openings, 2)
    assert.is(second.copied, false)
  })
)

identity('a different inode marks a copy until it is adopted', () =>
  inScratch(async (directory) => {
    const { identity } = await identify(directory, undefined)
    await writeFile(join(directory, 'store.json'), JSON.stringify({ ...identity, inode: '1' }))
    assert.is((await identify(directory, undefined)).copied, true)
    const again = await identify(directory, undefined)
    assert.is(again.copied, true)
    const adopted = await adopt(directory, again.identity)
    assert.is.not(adopted.id, identity.id, "its numbers are not the original's")
    assert.is(adopted.nonce, identity.nonce, 'its records are')
    assert.is((await identify(directory, undefined)).copied, false)
  })
)

identity('a file that replaces a deleted one is detected, whatever its inode number', () =>
  inScratch(async (directory) => {
    const path = join(directory, 'store.json')
    for (let i = 0; i < 20; i++) {
      await identify(directory, undefined)
      const kept = await readFile(path)
      await rm(path)
      await writeFile(path, kept)
      assert.is((await identify(directory, undefined)).copied, true)
      await rm(path)
    }
  })
)

identity('without stable inodes, copies go undetected but ids are never reused', () =>
  inScratch(async (directory) => {
    const anew = async () => false
    const ids = new Set<string>()
    for (let openings = 1; openings < 5; openings++) {
      const { identity, copied } = await identify(directory, undefined, anew)
      ids.add(identity.id)
      assert.is(copied, false)
      assert.is(identity.openings, openings)
      await writeFile(join(directory, 'store.json'), JSON.stringify({ ...identity, inode: '1' }))
    }
    assert.is(ids.size, 4)
  })
)

identity('where birth times change, a restart is no copy, a copy is detected, and no id is reused', () =>
  inScratch(async (directory) => {
    const handle = await open(directory)
    await handle.close()
    const files = Object.getPrototypeOf(handle) as { stat(options: object): Promise<BigIntStats> }
    const { stat } = files
    let birthtimeNs = 0n
    files.stat = async function (options) {
      return Object.assign(await stat.call(this, options), { birthtimeNs: ++birthtimeNs })
    }
    try {
      const ids = new Set<string>()
      for (let i = 0; i < 3; i++) {
        const { identity, copied } = await identify(directory, undefined)
        assert.is(copied, false)
        ids.add(identity.id)
      }
      assert.is(ids.size, 3)
      const path = join(directory, 'store.json')
      await copyFile(path, `${path}.copy`)
      await rename(`${path}.copy`, path)
      assert.is((await identify(directory, undefined)).copied, true)
    } finally {
      files.stat = stat
    }
  })
)

/** Rewrites the identity in place, so that its inode stays. */
async function change(directory: string, changes: object): Promise<void> {
  const path = join(directory, 'store.json')
  await writeFile(path, JSON.stringify({ ...JSON.parse(await readFile(path, 'utf8')), ...changes }))
}

identity('a store that requires a newer version is rejected', () =>
  inScratch(async (directory) => {
    await identify(directory, undefined)
    await change(directory, { format: FORMAT + 1, oldest: FORMAT + 1 })
    const error = await identify(directory, undefined).catch((cause) => cause)
    assert.ok(CairnError.is(error, 'NEWER_VERSION'))
  })
)

identity('a compatible store of the next version is readable and writable, and keeps its version', () =>
  inScratch(async (directory) => {
    await withStore({ directory }, (store) => store.put([entry(1)]))
    await change(directory, { format: FORMAT + 1, oldest: FORMAT, later: 'kept' })
    const index = new ClassicLevel(join(directory, 'index'))
    await index.put('x', 'of the next version')
    await index.close()
    await withStore({ directory }, async (store) => {
      assert.ok(await store.get(entry(1).key))
      await store.put([entry(2)])
    })
    await withStore({ directory }, async (store) => {
      assert.is(store.usage().blocks, 2)
      assert.is(store.identity.format, FORMAT + 1)
      assert.is((store.identity as { later?: string }).later, 'kept')
    })
    await index.open()
    assert.is(await index.get('x'), 'of the next version')
    await index.close()
  })
)

identity('a lost or corrupt identity is recreated from the segments, and the blocks stay', () =>
  inScratch(async (directory) => {
    await withStore({ directory }, (store) => store.put([entry(1)]))
    for (const text of ['', '{"format']) {
      await writeFile(join(directory, 'store.json'), text)
      await withStore({ directory }, async (store) =>
        assert.equal(await store.get(entry(1).key), entry(1).bytes)
      )
    }
  })
)

identity('a corrupt identity is an error if the nonce cannot be recovered', () =>
  inScratch(async (directory) => {
    await writeFile(join(directory, 'store.json'), '{')
    const error = await identify(directory, undefined).catch((cause) => cause)
    assert.ok(CairnError.is(error, 'STORE_DAMAGED'))
  })
)

identity.run()
