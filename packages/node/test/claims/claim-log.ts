// limit: 180 s
import { appendFile, mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { cidOf } from '@cairn/blocks'
import { LOGGED_ROOTS_MAX } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { openClaimLog } from '../../src/claims/claim-log.ts'
import { temporary } from '../support/home.ts'
import { scoped } from '../support/scope.ts'

const log = suite('log of claimed roots')

const REF = 'ab'.repeat(32)

log(
  'thousands of roots survive a restart, and a torn line loses no others',
  scoped(async (use) => {
    const { path } = use(await temporary())
    await mkdir(join(path, 'refs'))
    const notices = openClaimLog(path)
    const root = cidOf(Uint8Array.of(1)).bytes
    const sequences = Array.from({ length: 4_500 }, (_, i) => i)
    for (const sequence of sequences) {
      await notices.add(REF, [{ root, sequence, replicas: 3 }])
      if (sequence === 100) await appendFile(join(path, 'refs', `${REF}.claimed`), '\n{"claimed":[{"ro')
    }
    const found = await openClaimLog(path).of(REF)
    assert.equal(
      found.map(({ sequence }) => sequence),
      sequences
    )
  })
)

log(
  'no root is lost while collection is behind, and none of the files outgrows the limit',
  scoped(async (use) => {
    const { path } = use(await temporary())
    await mkdir(join(path, 'refs'))
    const root = cidOf(Uint8Array.of(1)).bytes
    const all = Array.from({ length: LOGGED_ROOTS_MAX + 3 }, (_, sequence) => ({
      root,
      sequence,
      replicas: 3
    }))
    await openClaimLog(path).add(REF, all)

    const restarted = openClaimLog(path)
    const drained = async (id: string): Promise<number[]> => {
      const counts: number[] = []
      await restarted.drain(id, async (oldest) => void counts.push(oldest.length))
      return counts
    }
    assert.equal(await restarted.names(), [REF])
    assert.equal(await restarted.of(REF), all.slice(-3))
    assert.equal(await drained('cd'.repeat(32)), [])
    const failed = restarted.drain(REF, () => Promise.reject(new Error('no quorum')))
    assert.match(await failed.then(String, String), 'no quorum')
    assert.equal(await drained(REF), [LOGGED_ROOTS_MAX], 'a failed release is repeated')
    assert.equal(await drained(REF), [])
  })
)

log.run()
