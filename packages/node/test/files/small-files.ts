import { mock } from 'node:test'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { CHUNK_BYTES, cidOf } from '@cairn/blocks'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { grouped, type Release, type StoreBlocks } from '../../src/files/small-files.ts'

const test = suite('batches of one-block files')

/** A queue on one site whose uploads succeed at once, and the number of files in each. */
function recordedUploads() {
  const sizes: number[] = []
  const store: StoreBlocks = async ({ length }) => {
    sizes.push(length)
    return async () => {}
  }
  const add = grouped(store, () => false)
  const put = (length = 1): Promise<Release> => {
    const bytes = new Uint8Array(length)
    return add({ cid: cidOf(bytes), bytes }, {})
  }
  return { put, sizes }
}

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

test('clients that have drifted apart share an upload again, and a single one never waits', async () => {
  // Only an arrival can end a delay, because its timer never fires.
  mock.timers.enable({ apis: ['setTimeout'] })
  try {
    const { put, sizes } = recordedUploads()
    for (let file = 0; file < 3; file++) await (await put())(true)
    assert.equal(sizes.splice(0), [1, 1, 1])

    const releaseFirst = await put()
    const others = [put(), put()]
    await nextTurn()
    assert.equal(sizes, [1], 'two files wait for the client whose file is being committed')
    await releaseFirst(true)
    await Promise.all([...others, put()])
    assert.equal(sizes, [1, 3])
  } finally {
    mock.timers.reset()
  }
})

test('a client that does not return delays one upload, and no later one', async () => {
  mock.timers.enable({ apis: ['setTimeout'] })
  try {
    const { put, sizes } = recordedUploads()
    const releaseFirst = await put()
    const second = put()
    await releaseFirst(true)
    mock.timers.tick(100)
    await (await second)(true)
    await put()
    assert.equal(sizes, [1, 1, 1])
  } finally {
    mock.timers.reset()
  }
})

test('a batch of eight files, or of one MiB, waits for nobody', async () => {
  mock.timers.enable({ apis: ['setTimeout'] })
  try {
    const { put, sizes } = recordedUploads()
    await put()
    await Promise.all(Array.from({ length: 8 }, () => put()))
    await Promise.all([put(CHUNK_BYTES / 2), put(CHUNK_BYTES / 2)])
    assert.equal(sizes, [1, 8, 2])
  } finally {
    mock.timers.reset()
  }
})

test.run()
