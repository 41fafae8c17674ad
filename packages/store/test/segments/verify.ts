import { hash } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { cidOf, keyOf } from '@cairn/blocks'
import { OFF_THREAD_BYTES_MIN } from '@cairn/blocks/hashing'
import { type BlockKey, CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  areSections,
  findCorrupt,
  matches,
  matchesInWorker,
  verifyBytes,
  verifyInWorker
} from '../../src/segments/verify.ts'
import { entry, inScratch, withStore } from '../scratch.ts'

const verify = suite('verifyBytes')

const BYTES = new TextEncoder().encode('cairn')

for (const name of ['sha2-256', 'sha2-512', 'blake3'] as const) {
  verify(`distinguishes valid from corrupt blocks with ${name}`, () => {
    const key = keyOf(cidOf(BYTES, { hash: name }))
    assert.ok(matches(key, BYTES))
    verifyBytes(key, BYTES)
    assert.not(matches(key, BYTES.subarray(1)))
    assert.throws(
      () => verifyBytes(key, BYTES.subarray(1)),
      (error: unknown) => CairnError.is(error, 'BLOCK_CORRUPT') && error.message.includes(key)
    )
  })
}

verify('large blocks are verified in workers, with the same result', async () => {
  const bytes = new Uint8Array(OFF_THREAD_BYTES_MIN + 1).fill(7)
  for (const name of ['sha2-256', 'sha2-512', 'blake3'] as const) {
    const key = keyOf(cidOf(bytes, { hash: name }))
    const wrong = bytes.slice()
    wrong[OFF_THREAD_BYTES_MIN] = 8
    await verifyInWorker(key, bytes)
    assert.equal([await matchesInWorker(key, bytes), await matchesInWorker(key, wrong)], [true, false])
    const error = await verifyInWorker(key, wrong).catch((cause) => cause)
    assert.ok(CairnError.is(error, 'BLOCK_CORRUPT'), String(error))
  }
  const large = new Uint8Array(2 * 1024 * 1024 + 1)
  const tooLarge = await verifyInWorker(`1220${hash('sha256', large)}` as BlockKey, large).catch(
    (cause) => cause
  )
  assert.ok(CairnError.is(tooLarge, 'BLOCK_TOO_LARGE'))
})

verify('corrupt small blocks are found without blocking the event loop', async () => {
  const blocks = Array.from({ length: 60 }, (_, i) => {
    const bytes = new Uint8Array(30_000).fill(i)
    const named = i % 9 === 4 ? bytes.subarray(1) : bytes
    return { key: keyOf(cidOf(named, { hash: i % 2 === 0 ? 'sha2-256' : 'blake3' })), bytes }
  })
  let rounds = 0
  setImmediate(() => rounds++) // runs before the verifier's own callback
  const wrong = await findCorrupt(blocks)
  assert.equal(
    [...wrong].map((block) => blocks.indexOf(block)),
    [4, 13, 22, 31, 40, 49, 58]
  )
  assert.ok(rounds > 0)
})

verify('every byte of a group is verified: records, headers, blocks and padding', () =>
  inScratch(async (directory) => {
    await withStore({ directory }, (store) => store.put([entry(1, 5), entry(2, 300), entry(3, 33_000)]))
    const group = (await readFile(join(directory, '00000001.car'))).subarray(4096)
    assert.ok(areSections(group))
    assert.not(areSections(group.subarray(0, -1)))
    for (let at = 0; at < group.length; at += at % 4096 < 600 || at % 4096 > 3500 ? 1 : 61) {
      group[at] = (group[at] as number) ^ 1
      assert.not(areSections(group), `byte ${at}`)
      group[at] = (group[at] as number) ^ 1
    }
  })
)

verify('an oversized block is rejected even if its hash matches', () => {
  const large = new Uint8Array(2 * 1024 * 1024 + 1)
  const key = `1220${hash('sha256', large)}` as BlockKey
  assert.throws(
    () => verifyBytes(key, large),
    (error: unknown) => CairnError.is(error, 'BLOCK_TOO_LARGE')
  )
})

verify.run()
