/** The evidence that a node keeps on its clock: what it stores, and when it believes it. */
import { mkdtemp, rm, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { openWallClock } from '../../src/health/wall-clock.ts'
import { codeOf } from '../support/peers.ts'

const wallClock = suite('wall clock')

const DAY_MS = 86_400_000

interface Machine {
  home: string
  setClock(aheadMs: number): void
  /** Starts a run, with peers whose clocks are right. */
  start(peers?: number): ReturnType<typeof openWallClock>
}

const onMachine = (run: (machine: Machine) => Promise<void>) => async (): Promise<void> => {
  const home = await mkdtemp(join(tmpdir(), 'cairn-clock-'))
  const { now } = Date
  const setClock = (aheadMs: number): void => {
    Date.now = () => now() + aheadMs
  }
  const start = async (peers = 0) => {
    const measure = async () => Array.from({ length: peers }, () => ({ aheadMs: now() - Date.now() }))
    const clock = await openWallClock({ home, log() {}, measure })
    await clock.save()
    return clock
  }
  try {
    await run({ home, setClock, start })
  } finally {
    Date.now = now
    await rm(home, { recursive: true })
  }
}

wallClock(
  'boots in the past are refused, store nothing, and end when the clock is set',
  onMachine(async ({ setClock, start }) => {
    const startMs = Date.now()
    await start()
    for (const aheadMs of [-startMs, -30 * DAY_MS]) {
      setClock(aheadMs)
      const clock = await start()
      assert.is(await codeOf(clock.check('x')), 'CLOCK_UNCONFIRMED')
      assert.match((await clock.problem())?.hint ?? '', 'set the clock')
      assert.ok(clock.plausibleMs() >= startMs)
      await clock.save()
      setClock(0)
      assert.is(await clock.problem(), undefined)
    }
  })
)

wallClock(
  'a run in the future locks out no later one, if it was corrected or a peer confirms the clock',
  onMachine(async ({ setClock, start }) => {
    setClock(365 * DAY_MS)
    const corrected = await start()
    setClock(0)
    assert.is(await corrected.problem(), undefined)
    await corrected.save()
    assert.is(await (await start()).problem(), undefined)

    setClock(365 * DAY_MS)
    await start()
    setClock(0)
    assert.match((await (await start()).problem())?.hint ?? '', 'delete the file latest-time')
    await (await start(1)).check('x')
    assert.is(await (await start()).problem(), undefined)
  })
)

wallClock(
  'peers show a clock to be behind without a stored time',
  onMachine(async ({ setClock, start }) => {
    setClock(-30 * DAY_MS)
    assert.match((await (await start(2)).problem())?.message ?? '', 'most other nodes have')
  })
)

wallClock(
  'the time is written at most daily while it is used, and never for a status',
  onMachine(async ({ home, setClock, start }) => {
    const clock = await start()
    const inode = async () => (await stat(join(home, 'latest-time'))).ino
    const first = await inode()
    setClock(DAY_MS / 2)
    await clock.check('x')
    setClock(2 * DAY_MS)
    await clock.problem()
    assert.is(await inode(), first)
    await clock.check('x')
    assert.is.not(await inode(), first)
  })
)

wallClock.run()
