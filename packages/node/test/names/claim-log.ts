import { appendFile } from 'node:fs/promises'
import { join } from 'node:path'
import { cidOf } from '@cairn/blocks'
import { LOGGED_ROOTS_MAX } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { openClaimLog } from '../../src/names/claim-log.ts'
import { temporary } from '../support/home.ts'
import { scoped } from '../support/scope.ts'

const log = suite('log of claimed roots')

const unreachable = () => assert.unreachable('no root is dropped')
const REF = 'ab'.repeat(32)

log(
  'thousands of roots survive a restart, and a torn line loses no others',
  scoped(async (use) => {
    const { path } = use(await temporary())
    const notices = openClaimLog(path, unreachable)
    const root = cidOf(Uint8Array.of(1)).bytes
    const sequences = Array.from({ length: 4_500 }, (_, i) => i)
    for (const sequence of sequences) {
      await notices.add(REF, [{ root, sequence, replicas: 3 }])
      if (sequence === 100) await appendFile(join(path, `${REF}.claimed`), '\n{"claimed":[{"ro')
    }
    const found = await openClaimLog(path, unreachable).of(REF)
    assert.equal(
      found.map(({ sequence }) => sequence),
      sequences
    )
  })
)

log(
  'roots that no longer fit are reported',
  scoped(async (use) => {
    const dropped: number[] = []
    const full = openClaimLog(use(await temporary()).path, (_, count) => dropped.push(count))
    const logged = { root: cidOf(Uint8Array.of(1)).bytes, sequence: 1, replicas: 3 }
    await full.add(REF, Array(LOGGED_ROOTS_MAX + 3).fill(logged))
    assert.equal(dropped, [3])
  })
)

log.run()
