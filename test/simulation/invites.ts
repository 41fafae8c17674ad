// limit: 120 s
// beside others
/** The lifetime of the invites that `cairn invite` prints, and the join by one. */
import { suite } from 'uvu'
import { formFriendsNetwork, formNetwork, join, untilConnected, untilOffline } from './scenario/network.ts'
import { DAY, simulate } from './scenario/simulate.ts'

const invites = suite('invites')

const SEED = 1
const FLAGS = '--listen 0.0.0.0:4001 --capacity 1GiB'

invites('an invite admits new nodes for seven days, unless it was made to last, and its nodes stay', () =>
  simulate(SEED, async (sim) => {
    const [first, early, late] = [sim.host('first'), sim.host('early'), sim.host('late')]
    await formNetwork(sim, [[first, '--capacity 1GiB']])
    const { stdout: usual } = await first.cairn('invite', { prints: /The invite expires / })
    const { stdout: lasting } = await first.cairn('invite --expires never')
    const advanceClocks = (days: number) => {
      for (const host of [first, early, late]) host.setClock(days * DAY)
    }

    advanceClocks(6)
    await early.start(`join ${usual} --name early ${FLAGS}`)
    await untilConnected(sim, [first, early])
    await early.shutDown()
    await untilOffline(sim, first, [early])

    advanceClocks(8)
    await late.cairn(`join ${usual} ${FLAGS}`, { exit: 'any', prints: /the invite has expired/ })
    // A container restarts with the command line of its first start.
    await early.start(`join ${usual} --name early ${FLAGS}`)
    await late.start(`join ${lasting} --name late ${FLAGS}`)
    await untilConnected(sim, [first, early, late])
  })
)

invites('a node that is killed as soon as it has joined finds the network again', () =>
  simulate(SEED, async (sim) => {
    const server = sim.host('server')
    const home = sim.host('home', { router: sim.router(), line: { latencyMs: 100 } })
    await formFriendsNetwork(sim, [[server, '--capacity 1GiB']])
    await join(home, server, '--capacity 1GiB')
    home.kill()
    await home.start('start')
    await untilConnected(sim, [server, home])
  })
)

invites.run()
