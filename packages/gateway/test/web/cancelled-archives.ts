/** An archive whose client leaves at any moment closes its files, and leaves no unhandled rejection. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { cidOf } from '@cairn/blocks'
import type { Files } from '@cairn/node'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { tarOf } from '../../src/web/tar.ts'
import { zipOf } from '../../src/web/zip.ts'
import { createMemoryFiles } from '../support/memory.ts'

/** More promise jobs than the whole archive takes. */
const JOBS = 150
const BYTES = Uint8Array.of(1, 2, 3, 4, 5)

for (const archiveOf of [tarOf, zipOf]) {
  test(`${archiveOf.name} can be cancelled after any promise job`, async () => {
    let open = 0
    const files: Files = {
      ...createMemoryFiles(),
      async *get() {
        open++
        try {
          for (const byte of BYTES) yield Uint8Array.of(byte)
        } finally {
          open--
        }
      }
    }
    const source = { files, getBlock: async () => BYTES, signal: new AbortController().signal }
    for (let jobs = 0; jobs < JOBS; jobs++) {
      const pieces = archiveOf(cidOf(BYTES), source)[Symbol.asyncIterator]()
      await pieces.next()
      for (let i = 0; i < jobs; i++) await undefined
      await pieces.return?.()
      await nextTurn()
      assert.is(open, 0, `after ${jobs} jobs`)
    }
  })
}

test.run()
