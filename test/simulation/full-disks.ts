// limit: 300 s
// beside others
/** File systems that other programs have filled, so that a node cannot even write a vote. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { formThree, randomFiles } from './scenario/network.ts'
import { SECOND, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)

const fullDisks = suite('full disks')

fullDisks('an update fails soon if most voters cannot write, and they log that once', () =>
  simulate(SEED, async (sim) => {
    const [a, b, c] = await formThree(sim)
    a.writeFiles('/photos', randomFiles(sim, 'photo', 2, 2_000))
    await a.cairn('put /photos --name photos')
    for (const host of [b, c]) host.setWriteError('ENOSPC')

    const { scheduler } = sim.world
    const startedMs = scheduler.nowMs
    await a.cairn('ref set photos photos --keep 3', { exit: 11, prints: /no quorum/ })
    assert.ok(scheduler.nowMs - startedMs < 15 * SECOND, `it took ${scheduler.nowMs - startedMs} ms`)
    assert.is(b.log.filter((line) => line.includes('could not save a name')).length, 1)

    for (const host of [b, c]) host.setWriteError(undefined)
    await a.cairn('ref set photos photos --keep 3')
  })
)

fullDisks('the creation of a name fails as soon, and succeeds once there is space', () =>
  simulate(SEED, async (sim) => {
    const [a, b, c] = await formThree(sim)
    a.writeFiles('/photos', randomFiles(sim, 'photo', 2, 2_000))
    await a.cairn('put /photos --name photos')
    for (const host of [b, c]) host.setWriteError('ENOSPC')

    const { scheduler } = sim.world
    const startedMs = scheduler.nowMs
    await a.cairn('ref set copy photos', { exit: 11, prints: /no quorum/ })
    assert.ok(scheduler.nowMs - startedMs < 20 * SECOND, `it took ${scheduler.nowMs - startedMs} ms`)

    for (const host of [b, c]) host.setWriteError(undefined)
    await a.cairn('ref set copy photos')
  })
)

fullDisks('a key that does not fit on the disk leaves no damaged file', () =>
  simulate(SEED, async (sim) => {
    const host = sim.host('a')
    await host.start('start --replicas 1')
    host.writeFiles('/notes', { note: sim.random.bytes(100) })
    host.setWriteError('ENOSPC')
    await host.cairn('put /notes --encrypt', { exit: 9 })
    await host.cairn('key new site', { exit: 9 })
    host.setWriteError(undefined)
    await host.cairn('put /notes --encrypt')
    await host.cairn('key new site')
  })
)

fullDisks.run()
