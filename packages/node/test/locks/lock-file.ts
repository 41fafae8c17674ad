import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { activeLocks, advanceLockTable, learnStatement, signLock, signUnlock } from '@cairn/core/internal'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { cryptoOf, identityFromSeed } from '../../src/home/identity.ts'
import { openLockFile } from '../../src/locks/lock-file.ts'

const NETWORK = '07'.repeat(16)
const [holder, owner] = [1, 2].map((byte) => identityFromSeed(new Uint8Array(32).fill(byte)))

test('locks keep their times across a restart, and a damaged file is reported', async () => {
  const home = await mkdtemp(join(tmpdir(), 'locks-'))
  try {
    const warnings: string[] = []
    const crypto = cryptoOf(holder!)
    const open = () =>
      openLockFile({ home, self: holder!.id, network: NETWORK, crypto, warn: (text) => warnings.push(text) })
    const { table, save } = await open()
    const chain = { owner: owner!.id, backup: 'ab'.repeat(24) }
    for (const serial of [1, 2, 3]) {
      advanceLockTable(table, table.wallMs + 86_400_000, [owner!.id])
      const state = { root: Uint8Array.of(serial), title: `s${serial}`, bytes: 1, replicas: 3 }
      learnStatement(
        table,
        signLock({ ...chain, serial, siblings: [], state }, NETWORK, cryptoOf(owner!)),
        () => []
      )
    }
    learnStatement(
      table,
      signUnlock({ ...chain, signer: holder!.id, belowSerial: 2 }, NETWORK, crypto),
      () => []
    )
    await save()
    const reopened = (await open()).table
    assert.equal(reopened, table)
    assert.is(activeLocks(reopened).length, 2)

    await writeFile(join(home, 'locks.json'), '{"version":1,')
    assert.is((await open()).table.chains.size, 0)
    assert.match(warnings.join(), /locks.json is damaged/)
  } finally {
    await rm(home, { recursive: true })
  }
})

test.run()
