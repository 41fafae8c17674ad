/**
 * Random homes behind routers of all kinds, with one or two servers. Routers restart, barriers part pairs,
 * and relays restart, stay away, reach their limit or are lost for good. After each fault, every pair must
 * be connected within the promised time, and later have the best path that its routers allow.
 */
import { createRelayAllowance, isOnline, pathTo, pick, type Random, recordLimit, seeded } from '@cairn/core'
import { reopenDisk, simulateCluster } from '../cluster/cluster.ts'
import { restartRouter } from '../cluster/routers.ts'
import type { Cluster } from '../cluster/state.ts'
import { canDial, canPunch, pairOf, ROUTER_KINDS, type RouterKind } from '../engine/nat.ts'
import { isConnected, reaches } from '../engine/network.ts'
import { dial, feed, kill, peerOf, restart, runTo, runUntil } from '../engine/simulation.ts'
import { writeName } from '../experiments/name-quorums.ts'
import { Broken } from './invariants.ts'

const STEPS = 6
/** Members expire after this time instead of a week, so that an absence can outlast it. */
const FORGET_MS = 120_000
/** The promised times: to reconnect, also after a relay's restart, and to fail without a quorum. */
const RECONNECT_MS = 60_000
const AFTER_RESTART_MS = 10_000
const NO_QUORUM_MS = 15_000
/** Time for the next search after any number of failures. */
const BEST_PATH_MS = 330_000
/** Router numbers from here on are new addresses. */
const NEW_ROUTER_MIN = 100

interface World {
  cluster: Cluster
  random: Random
  /** The first one is the hub, which no barrier parts from anybody. */
  servers: number[]
  homes: number[]
  /** A server that has not joined. */
  unused: number | undefined
}

/** Runs one seed. Returns the violation, if any. */
export function playReachability(seed: number): string | undefined {
  const world = createWorld(seed)
  const steps = ['start']
  try {
    expectConnected(world, RECONNECT_MS)
    while (steps.length <= STEPS) {
      expectBestPaths(world)
      const [name, fault] = oneOf(world.random, Object.entries(FAULTS))
      steps.push(name)
      fault(world)
    }
    expectBestPaths(world)
    return undefined
  } catch (error) {
    if (error instanceof Broken) return `${steps.join(', ')}: ${error.message}`
    throw error
  }
}

const oneOf = <T>(random: Random, items: readonly T[]) => items[pick(random, items.length)] as T
const range = (from: number, count: number) => Array.from({ length: count }, (_, i) => from + i)

function createWorld(seed: number): World {
  const random = seeded(seed * 6_151 + 3)
  const servers = range(0, 1 + pick(random, 2))
  const homes = range(servers.length, 3 + pick(random, 2))
  const unused = servers.length + homes.length
  // The fourth node shares the first one's home.
  const router = (node: number) => (homes.includes(node) ? homes.indexOf(node) % 3 : undefined)
  const kinds = range(0, 3).map(() => oneOf(random, ROUTER_KINDS))
  const link = { delayMsMin: 5, delayMsMax: 5 + pick(random, 60), loss: 0, duplication: 0 }
  const config = { forgetMs: FORGET_MS }
  const cluster = simulateCluster({ seed, nodes: unused + 1, link, router, config, directory: true })
  for (const node of homes) cluster.network.nat.kinds.set(node, kinds[router(node) as number] as RouterKind)
  kill(cluster, unused)
  for (const node of [...servers.slice(1), ...homes])
    feed(cluster, node, { type: 'join', addresses: [peerOf(0)] })
  return { cluster, random, servers, homes, unused }
}

const FAULTS: Record<string, (world: World) => void> = {
  'new address'(world) {
    const { cluster, random, homes } = world
    const { routers } = cluster.network.nat
    const next = Math.max(NEW_ROUTER_MIN, ...routers.values()) + 1
    restartRouter(cluster, routers.get(oneOf(random, homes)) as number, next)
    expectConnected(world, RECONNECT_MS)
  },
  barrier(world) {
    const { cluster, random, servers, homes } = world
    const { barriers, punched } = cluster.network.nat
    const pair = pairOf(...oneOf(random, pairsOf([...servers.slice(1), ...homes])))
    barriers.clear()
    barriers.add(pair)
    punched.delete(pair)
    expectConnected(world, RECONNECT_MS)
  },
  'relays restart'(world) {
    interrupt(world, 1_000)
    expectConnected(world, AFTER_RESTART_MS)
  },
  'relays stay away'(world) {
    interrupt(world, 2 * FORGET_MS)
    expectConnected(world, RECONNECT_MS)
  },
  'relays reach their limit'(world) {
    const { cluster, servers, homes } = world
    const { allowances } = cluster.network.nat
    for (const server of servers) allowances.set(server, createRelayAllowance())
    for (const allowance of allowances.values()) recordLimit(allowance, true)
    runTo(cluster, cluster.nowMs + RECONNECT_MS)
    expectConnected(world, 0)
    for (const home of homes) {
      const result = update(cluster, home)?.type
      if (result !== 'acknowledged') throw new Broken(`a vote through ${home} ends as ${result}`)
    }
    allowances.clear()
  },
  'relays are lost'(world) {
    const { cluster, servers, homes, unused } = world
    if (unused === undefined) return
    for (const server of servers) kill(cluster, server)
    expectQuickAnswers(world)
    Object.assign(world, { servers: [unused], unused: undefined })
    restart(cluster, unused)
    for (const home of homes) feed(cluster, home, { type: 'join', addresses: [peerOf(unused)] })
    expectConnected(world, RECONNECT_MS)
  }
}

/** Stops all servers for a while. Homes that have punched must not notice. */
function interrupt({ cluster, servers, homes }: World, forMs: number): void {
  const punched = pairsOf(homes).filter(([a, b]) => pathOf(cluster, a, b) === 'punched')
  for (const server of servers) kill(cluster, server)
  const isLost = () => punched.some(([a, b]) => pathOf(cluster, a, b) !== 'punched' || !sees(cluster, a, b))
  if (runUntil(cluster, forMs, isLost, 1_000) !== undefined) throw new Broken('punched homes lose each other')
  for (const server of servers) {
    restart(cluster, server)
    reopenDisk(cluster, server)
  }
}

/** Settles the proposals that failed updates have left, as a node does for the names of the network. */
function update(cluster: Cluster, node: number) {
  return writeName(cluster, node, cluster.nextId % 256, { settle: true })
}

function expectQuickAnswers({ cluster, homes }: World): void {
  for (const home of homes) {
    const startMs = cluster.nowMs
    update(cluster, home)
    const tookMs = cluster.nowMs - startMs
    if (tookMs > NO_QUORUM_MS) throw new Broken(`a request through ${home} hangs for ${tookMs} ms`)
  }
}

function pairsOf(nodes: readonly number[]): [number, number][] {
  return nodes.flatMap((a) => nodes.filter((b) => b !== a).map((b): [number, number] => [a, b]))
}

const membershipOf = ({ cores }: Cluster, node: number) => (cores[node] as Cluster['cores'][0]).membership
const pathOf = (cluster: Cluster, a: number, b: number) => pathTo(membershipOf(cluster, a), peerOf(b)).type
const sees = (cluster: Cluster, a: number, b: number) =>
  isOnline(membershipOf(cluster, a).table.known.get(peerOf(b))?.member.state ?? 'dead')

function expectPairs(world: World, limitMs: number, what: string, test: (a: number, b: number) => boolean) {
  const failing = () => pairsOf([...world.servers, ...world.homes]).filter(([a, b]) => !test(a, b))
  if (runUntil(world.cluster, limitMs, () => failing().length === 0, 500) === undefined)
    throw new Broken(`after ${limitMs} ms, ${failing().join(' and ')} ${what}`)
}

/** Each node dials the members that it sees, as a request would. */
function expectConnected(world: World, limitMs: number): void {
  const { cluster } = world
  expectPairs(world, limitMs, 'are not connected', (a, b) => {
    if (!sees(cluster, a, b)) return false
    dial(cluster, a, b)
    return isConnected(cluster.network, a, b) && reaches(cluster.network, a, b)
  })
}

function expectBestPaths(world: World): void {
  const { cluster } = world
  const { nat } = cluster.network
  runTo(cluster, cluster.nowMs + RECONNECT_MS / 2)
  expectPairs(world, BEST_PATH_MS, 'lack their best path', (a, b) => {
    const { type, reason } = pathTo(membershipOf(cluster, a), peerOf(b))
    if (canDial(nat, a, b) || canDial(nat, b, a)) return type === 'direct'
    return canPunch(nat, a, b) ? type === 'punched' : type === 'relayed' && reason !== undefined
  })
}
