import { setImmediate as nextTurn } from 'node:timers/promises'
import { cidOf } from '@cairn/blocks'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { grouped, type Release, type StoreBlocks } from '../../src/files/small-files.ts'

const test = suite('batches of one-block files')

for (const [where, isDistant, alone] of [
  ['on one site', false, [1]],
  ['between sites', true, [1, 1, 1, 1]]
] as const) {
  test(`${where}, all files but ${alone.length} share the next upload, also after a failure`, async () => {
    const uploads: (PromiseWithResolvers<Release> & { blocks: number })[] = []
    const store: StoreBlocks = ({ length: blocks }) => {
      const upload = { blocks, ...Promise.withResolvers<Release>() }
      uploads.push(upload)
      return upload.promise
    }
    const put = grouped(store, () => isDistant)
    const bytes = Uint8Array.of(1)
    const results = Promise.allSettled(
      Array.from({ length: 30 }, () => put({ cid: cidOf(bytes), bytes }, {}))
    )
    const sizes = () => nextTurn().then(() => uploads.map(({ blocks }) => blocks))
    assert.equal(await sizes(), alone)
    uploads[0]?.reject(new Error('full'))
    assert.equal(await sizes(), [...alone, 30 - alone.length])
    for (const { resolve } of uploads) resolve(async () => {})
    assert.is((await results).filter(({ status }) => status === 'fulfilled').length, 29)
  })
}

test.run()
