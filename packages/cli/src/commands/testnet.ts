/** `cairn testnet`: a local public network of up to hundreds of real nodes, with churn. */
import { CairnError, TESTNET_RULES } from '@cairn/core'
import { type Command, Option } from 'commander'
import { noCluster, runningNodes, targetsOf } from '../local/cluster.ts'
import { until } from '../local/processes.ts'
import { type NodePlan, runNode } from '../local/run-node.ts'
import {
  churn,
  homeOf,
  listenOf,
  openTestnet,
  scaledTimeouts,
  TESTNET_CAPACITY_BYTES,
  TESTNET_NODES_MAX,
  type Testnet
} from '../local/testnet.ts'
import { announceTestnet, testnetName } from '../local/testnet-beacon.ts'
import { runWorker } from '../local/testnet-worker.ts'
import { duration, plural, size } from '../output/format.ts'
import { makeHome } from '../session/home.ts'
import { clientOf } from '../session/host.ts'
import { parseCount, parseDuration, parseSize } from '../session/parse.ts'
import { act, type Program, type Session } from '../session/session.ts'

/** Startup timeout of the first node, ms. The others start after it. */
const FIRST_MS = 60_000

/**
 * Every round, each node's witnesses dial it and gossip the result. One machine can bear only a few witnesses
 * per node.
 */
const RULES = { ...TESTNET_RULES, witnesses: 7 }

interface Flags {
  churn: number
  for?: number
  capacity: number
  port?: number
}

export function addTestnet(root: Command, program: Program): void {
  const testnet = root
    .command('testnet')
    .argument('[N]', 'number of nodes', '30')
    .summary('run a local public network of many nodes')
    .description(
      'Run N nodes until Ctrl-C or --for ends, each with its own address in 127.0.0.0/8 (Linux only). ' +
        'A tenth of them repeatedly stop and restart. Other commands connect to the first node. ' +
        'Add a node of your own with cairn join testnet. To run several testnets, give each a name in ' +
        'CAIRN_TESTNET, for both commands. ' +
        'Data is stored in HOME/cluster; delete it with cairn cluster stop --wipe.'
    )
    .helpCommand(false)
    .addOption(
      new Option('--churn <TIME>', 'interval at which a tenth of the nodes stop and restart')
        .argParser((text) => parseDuration(text))
        .default(3_600_000, '1h')
    )
    .option('--for <TIME>', 'stop this long after all nodes are up', (text) => parseDuration(text))
    .addOption(
      new Option('--capacity <SIZE>', 'capacity of each node')
        .argParser((text) => parseSize(text))
        .default(TESTNET_CAPACITY_BYTES, '256MiB')
    )
    .action(act(program, run))
  testnet
    .command('part', { hidden: true })
    .action(act(program, async ({ out, signal }) => runWorker(out.streams, signal)))
}

async function run(session: Session, text: string, command: Command): Promise<number> {
  const { home, out, signal } = session
  const count = parseCount(text, 'a number of nodes', { least: 1, most: TESTNET_NODES_MAX })
  const { churn: everyMs, capacity, for: forMs } = command.opts<Flags>()
  if (process.platform !== 'linux') {
    throw new CairnError(
      'BAD_REQUEST',
      'cairn testnet needs Linux, which has a loopback address for every node',
      {
        hint: 'cairn cluster start 5'
      }
    )
  }
  const name = testnetName()
  const running = await runningNodes(home)
  if (running.length > 0)
    throw new CairnError('LOCKED', `nodes are already running in ${home}`, { hint: 'cairn cluster stop' })
  await makeHome(home)
  const plan: NodePlan = {
    home: homeOf(home, 1),
    create: { open: true, rules: RULES },
    local: true,
    name: 'n1',
    listen: [listenOf(1)],
    capacity,
    config: scaledTimeouts(count)
  }
  const finished = new AbortController()
  signal.addEventListener('abort', () => finished.abort(signal.reason), { once: true })
  const first = runNode(plan, { out, signal: finished.signal })
  first.catch(() => {}) // awaited below
  let testnet: Testnet | undefined
  let withdraw: (() => void) | undefined
  try {
    const early = first.then(() => {
      throw noCluster(home)
    })
    early.catch(() => {}) // only matters until the invite is available
    const invite = await Promise.race([inviteOf(session), early])
    withdraw = await announceTestnet(name, invite)
    testnet = openTestnet({ home, count, invite, capacity, ...progressCallbacks(session, count) })
    const others = Array.from({ length: count - 1 }, (_, i) => i + 2)
    await Promise.race([startAll(session, testnet, others), first])
    if (withdraw === undefined)
      out.warn(`cairn join testnet leads to another testnet. Use: cairn join --local ${invite} --home DIR`)
    else out.info('Add a node of your own: cairn join testnet --home DIR')
    const deadline = forMs === undefined ? signal : AbortSignal.any([signal, AbortSignal.timeout(forMs)])
    const reportCost = measureCost(session, testnet, count)
    const onOffline = (offline: number) => reportChurn(session, offline)
    await Promise.race([churn(testnet, { everyMs, signal: deadline, onOffline }), first])
    await reportCost()
  } finally {
    withdraw?.()
    await testnet?.close()
    finished.abort()
  }
  return await first
}

async function inviteOf({ home, signal }: Session): Promise<string> {
  const check = async () => ((await runningNodes(home)).length > 0 ? true : undefined)
  if ((await until(check, { limitMs: FIRST_MS, signal })) !== true) throw noCluster(home)
  return await (await clientOf(targetsOf(await runningNodes(home)))).invite()
}

function progressCallbacks({ out }: Session, count: number) {
  return {
    onChange: (up: number) => out.live.show(() => `${up + 1}/${count} nodes are up`),
    onFailure: (k: number, why: string) => out.warn(`node ${k} did not start: ${why}`)
  }
}

async function startAll({ out, home, signal }: Session, testnet: Testnet, nodes: number[]): Promise<void> {
  const startedMs = performance.now()
  await testnet.start(nodes)
  const upMs = performance.now() - startedMs
  const client = await clientOf(targetsOf(await runningNodes(home)))
  const all = testnet.up.size + 1
  const check = async () => {
    const alive = (await client.peers()).filter(({ state }) => state === 'alive').length
    out.live.show(() => `${alive}/${all} nodes connected`)
    return alive >= all ? true : undefined
  }
  const isConverged = await until(check, { limitMs: FIRST_MS * Math.max(1, all / 50), everyMs: 500, signal })
  out.live.clear()
  const convergedMs = performance.now() - startedMs
  const value = {
    event: 'ready',
    nodes: all,
    upMs: Math.round(upMs),
    metMs: Math.round(convergedMs),
    met: isConverged === true
  }
  out.result(value, () => {
    const known =
      isConverged === true ? `all connected after ${duration(convergedMs)}` : 'not all connected yet'
    return `${plural(all, 'node')} up in ${duration(upMs)}; ${known}`
  })
}

/** Starts measuring CPU and memory. The returned function prints the cost per node since then. */
function measureCost({ out }: Session, testnet: Testnet, nodes: number): () => Promise<void> {
  const beganMs = performance.now()
  const before = testnet.cost()
  before.catch(() => {}) // awaited below
  return async () => {
    const { cpuS } = await before
    const now = await testnet.cost()
    const seconds = (performance.now() - beganMs) / 1_000
    const each = { cpuS: (now.cpuS - cpuS) / nodes, bytes: Math.round(now.bytes / nodes) }
    const value = { event: 'cost', seconds: Math.round(seconds), startCpuS: cpuS, each }
    out.result(value, () => {
      const share = ((100 * each.cpuS) / seconds).toFixed(2)
      const starts = `startup took ${cpuS.toFixed(0)} s of CPU`
      return `each node used ${share} % of a core and ${size(each.bytes)}; ${starts}`
    })
  }
}

function reportChurn({ out }: Session, offline: number): void {
  out.result({ event: 'churn', away: offline }, () =>
    offline === 0 ? 'the stopped nodes are back' : `${plural(offline, 'node')} stopped`
  )
}
