// limit: 300 s
// beside others
/** Nodes of a public network that were away, cut off or replaced. Random runs found each. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { takeCensus } from './oracle/census.ts'
import type { Host } from './scenario/host.ts'
import {
  formFriendsNetwork,
  formPublicNetwork,
  join,
  REPLACEMENT_MS,
  randomFiles,
  switchOff,
  untilConnected,
  untilOffline,
  untilSeated
} from './scenario/network.ts'
import { DAY, SECOND, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 2)
const FLAGS = '--capacity 64MiB'

const strangers = suite('public networks')

strangers('a home that was declared dead rejoins with an outdated incarnation', () =>
  simulate(SEED, async (sim) => {
    const [server, other] = [sim.host('server'), sim.host('other')]
    const home = sim.host('home', { router: sim.router() })
    await formPublicNetwork(
      sim,
      [server, other, home].map((host) => [host, FLAGS])
    )
    await home.shutDown()
    const earlier = home.machine.disk.snapshot()
    await home.start('start')
    // Each raises its incarnation. A node saves that only now and then, which the earlier disk stands for.
    for (let change = 0; change < 3; change++) {
      home.changeAddress()
      await sim.sleep(REPLACEMENT_MS)
    }
    await switchOff(sim, home)
    await untilOffline(sim, server, [home])
    home.replaceDisk(earlier)
    await home.start('start')
    await untilConnected(sim, [server, other, home], 30 * SECOND)
  })
)

strangers('a voter that has lost its seat while it was away still makes a quorum', () =>
  simulate(SEED, async (sim) => {
    const [away, owner, other] = [sim.host('away'), sim.host('owner'), sim.host('other')]
    await formPublicNetwork(
      sim,
      [away, owner, other].map((host) => [host, FLAGS])
    )
    const put = (exit: number) => {
      owner.writeFiles('/photos', randomFiles(sim, 'photo', 2, 2_000))
      return owner.cairn('put /photos --name photos', { exit, prints: /photos .* replicas/ })
    }
    await put(0)
    await switchOff(sim, away)
    for (let week = 0; week < 2; week++) {
      sim.jump(9 * DAY)
      await sim.sleep(15 * SECOND)
    }
    await Promise.all([owner.shutDown(), other.shutDown()])
    await Promise.all([owner.start('start'), away.start('start')])
    await untilConnected(sim, [away, owner])
    await put(6)
  })
)

strangers('a node that restarts among strangers gives them seats in time', () =>
  simulate(SEED, async (sim) => {
    const [founder, old, young] = [sim.host('founder'), sim.host('old'), sim.host('young')]
    await formPublicNetwork(
      sim,
      [founder, old].map((host) => [host, FLAGS])
    )
    await sim.sleep(REPLACEMENT_MS)
    await old.shutDown()
    founder.replaceDisk()
    await old.start('start')
    await join(young, old, FLAGS)
    await untilSeated(sim, young)
  })
)

strangers('a replacement machine that is cut off creates no second name beside that of the lost one', () =>
  simulate(SEED, async (sim) => {
    const others = ['server', 'bob', 'dan', 'eve'].map((name) => sim.host(name))
    const [ann, cat] = [sim.host('ann'), sim.host('cat')]
    await formPublicNetwork(
      sim,
      [...others, ann].map((host) => [host, FLAGS])
    )
    const { phrase } = JSON.parse((await ann.cairn('key phrase --json')).stdout)
    const names = ['one', 'two', 'three']
    for (const host of [ann, cat]) host.writeFiles('/notes', randomFiles(sim, 'note', 1, 2_000))
    for (const name of names) await ann.cairn(`put /notes --name ${name}`)
    await sim.sleep(120 * SECOND) // so that the replacement is too young to be a voter
    ann.replaceDisk()
    await join(cat, others[0]!, FLAGS)
    await untilOffline(sim, cat, [ann])
    await cat.cairn('key recover', { stdin: phrase })

    await untilSeated(sim, cat)
    // After its own update it hands a record over, and keeps no copy.
    for (const name of names) await cat.cairn(`ref set ${name} ${name} --keep 2`)
    await sim.sleep(3 * SECOND)
    cat.setLine({ isCut: true })
    await sim.sleep(60 * SECOND)
    for (const name of names) await cat.cairn(`put /notes --name ${name}`, { exit: 11, prints: /no quorum/ })
    for (const name of names) await cat.cairn(`rm ${name} --permanent`, { exit: 11 })
  })
)

for (const lost of ['another voter', 'its owner']) {
  strangers(`a removed name can be created again after the loss of ${lost}, and later of one more`, () =>
    simulate(SEED, async (sim) => {
      const [server, ann, bob] = [sim.host('server'), sim.host('ann'), sim.host('bob')]
      const [cat, dan] = [sim.host('cat'), sim.host('dan')]
      await formPublicNetwork(
        sim,
        [server, ann, bob].map((host) => [host, FLAGS])
      )
      const { phrase } = JSON.parse((await ann.cairn('key phrase --json')).stdout)
      for (const host of [ann, cat]) host.writeFiles('/notes', randomFiles(sim, 'note', 1, 2_000))
      await ann.cairn('put /notes --name notes')
      await ann.cairn('rm notes --permanent')
      const replace = async (old: Host, successor: Host, inviter: Host) => {
        old.replaceDisk()
        await join(successor, inviter, FLAGS)
        await untilSeated(sim, successor)
      }
      const owner = lost === 'its owner' ? cat : ann
      await replace(owner === cat ? ann : bob, cat, server)
      if (owner === cat) await cat.cairn('key recover', { stdin: phrase })
      await sim.sleep(REPLACEMENT_MS)
      await replace(server, dan, cat)
      await sim.sleep(REPLACEMENT_MS)
      await owner.cairn('ref get notes --latest', { exit: 4 })
      await owner.cairn('put /notes --name notes')
    })
  )
}

for (const [among, form] of Object.entries({ strangers: formPublicNetwork, friends: formFriendsNetwork })) {
  strangers(`among ${among}, a name retains its last replicated state while a holder is off for weeks`, () =>
    simulate(SEED, async (sim) => {
      const [other, owner, away] = [sim.host('other'), sim.host('owner'), sim.host('away')]
      const hosts = [other, owner, away]
      await form(
        sim,
        hosts.map((host) => [host, FLAGS])
      )
      // Most of the folder stays, so no replaced version is pinned.
      const unchanged = randomFiles(sim, 'film', 1, 20_000)
      const put = async (exit: number) => {
        const files = randomFiles(sim, 'photo', 2, 2_000)
        owner.writeFiles('/photos', { ...unchanged, ...files })
        await owner.cairn('put /photos --name photos --no-encrypt', { exit })
        return { files }
      }
      const collect = async (online: readonly Host[]) => {
        await sim.sleep(45 * SECOND)
        for (const host of online) await host.cairn('gc --now')
      }
      const replicated = await put(0)
      await sim.sleep(15 * SECOND)
      await switchOff(sim, away)
      for (let week = 0; week < 3; week++) {
        sim.jump(9 * DAY)
        await put(6)
        await collect([owner, other])
      }
      assert.is(takeCensus(hosts).copiesOf(replicated), 3)

      await away.start('start')
      await sim.until('the earlier state is freed', async () => {
        await collect(hosts)
        return takeCensus([owner, other]).copiesOf(replicated) === 0
      })
    })
  )
}

strangers.run()
