import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { activeLocks, advanceLockTable, learnClock, learnStatement, signLock, signUnlock } from '@cairn/core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { cryptoOf, identityFromSeed } from '../../src/home/identity.ts'
import { openLockFile } from '../../src/locks/lock-file.ts'

const DAY_MS = 86_400_000
const NETWORK = '07'.repeat(16)
const [holder, owner] = [1, 2].map((byte) => identityFromSeed(new Uint8Array(32).fill(byte)))

test('locks keep their times across a restart and an upgrade, and a damaged file is reported', async () => {
  const home = await mkdtemp(join(tmpdir(), 'locks-'))
  try {
    const warnings: string[] = []
    const crypto = cryptoOf(holder!)
    const open = () =>
      openLockFile({ home, self: holder!.id, network: NETWORK, crypto, warn: (text) => warnings.push(text) })
    const { table, save } = await open()
    const chain = { owner: owner!.id, backup: 'ab'.repeat(24) }
    for (const serial of [1, 2, 3]) {
      const wallMs = Date.now() + serial * DAY_MS
      advanceLockTable(table, { elapsedMs: DAY_MS, wallMs }, [owner!.id])
      learnClock(table, owner!.id, wallMs)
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
    const remainingIn = (one: typeof table) => activeLocks(one, () => []).map((lock) => lock.remainingMs)
    assert.equal(remainingIn(reopened), [14 * DAY_MS, undefined])

    const locks = [...table.chains.values()][0]!.locks.map(({ lock }, i) => ({
      statement: Buffer.from(lock.bytes).toString('base64'),
      learnedMs: i * DAY_MS
    }))
    const clock = { nowMs: 5 * DAY_MS, wallMs: Date.now() }
    const version1 = { version: 1, ...clock, memberSinceMs: { [owner!.id]: 0 }, chains: [{ locks }] }
    await writeFile(join(home, 'locks.json'), JSON.stringify(version1))
    const upgraded = (await open()).table
    advanceLockTable(upgraded, { elapsedMs: 0, wallMs: clock.wallMs + 30 * DAY_MS }, [])
    assert.equal(remainingIn(upgraded), [10 * DAY_MS, undefined])

    await writeFile(join(home, 'locks.json'), '{"version":1,')
    assert.is((await open()).table.chains.size, 0)
    assert.match(warnings.join(), /locks.json is damaged/)
  } finally {
    await rm(home, { recursive: true })
  }
})

test.run()
