import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { cidOf, keyOf } from '@cairn/blocks'
import type { RefRecord } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createRefClaims } from '../../src/names/ref-claims.ts'
import type { Shell } from '../../src/shell/shell.ts'
import type { Pending } from '../../src/shell/subsystems.ts'
import { temporary } from '../support/home.ts'

const holding = suite('claims before a vote')

holding('inlined blocks are claimed for their own update, not for that of another writer', async () => {
  const home = await temporary()
  await mkdir(join(home.path, 'refs'))
  const put: string[] = []
  const shell = {
    id: 'me',
    claimer: { id: 'all', shared: true },
    core: { refs: {} },
    refs: { uploads: { clients: { claimedFor: () => [] } } },
    uploads: {
      async put(_: string, blocks: readonly Pending[]) {
        put.push(...blocks.map(({ cid }) => keyOf(cid)))
        return { absent: [] }
      }
    }
  } as unknown as Shell
  const [ours, theirs] = [cidOf(Uint8Array.of(1)), cidOf(Uint8Array.of(2))]
  const recordOf = (root: typeof ours, sequence: number) => {
    const options = { owner: 'all', epoch: 0, replicas: 3, keep: 1, history: [], metadata: [] }
    return { ...options, id: 'ab'.repeat(32), root: root.bytes, sequence } as unknown as RefRecord
  }
  const added = { root: ours, trees: [ours], blocks: [{ cid: ours, bytes: Uint8Array.of(1) }] }
  try {
    const claims = createRefClaims(
      () => shell,
      home.path,
      async () => true
    )
    await claims.hold(recordOf(theirs, 1), undefined, added)
    assert.equal(put, [keyOf(theirs)])
    await claims.hold(recordOf(ours, 2), undefined, added)
    assert.equal(put, [keyOf(theirs), keyOf(ours)])
  } finally {
    await home[Symbol.asyncDispose]()
  }
})

holding.run()
