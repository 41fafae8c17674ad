/** `cairn testnet`: hundreds of real nodes on this machine, which are strangers to each other. */
import { CairnError, TESTNET_RULES } from '@cairn/core'
import type { Command } from 'commander'
import { noCluster, runningNodes, targetsOf } from '../local/cluster.ts'
import { until } from '../local/processes.ts'
import { type NodePlan, runNode } from '../local/run-node.ts'
import {
  churn,
  homeOf,
  listenOf,
  openTestnet,
  patienceOf,
  TESTNET_CAPACITY_BYTES,
  TESTNET_NODES_MAX,
  type Testnet
} from '../local/testnet.ts'
import { runWorker } from '../local/testnet-worker.ts'
import { duration, plural, size } from '../output/format.ts'
import { makeHome } from '../session/home.ts'
import { parseCount, parseDuration, parseSize } from '../session/parse.ts'
import { act, clientOf, type Program, type Session } from '../session/session.ts'

/** How long the first node may take to answer, ms. The others have not begun then. */
const FIRST_MS = 60_000

/**
 * Each member is dialled by its witnesses in each round, and what they say goes to all. A few must do where
 * one machine bears all that.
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
    .argument('[N]', 'how many', '30')
    .summary('a network for strangers on this machine: hundreds of real nodes, several a process')
    .description(
      'Runs N nodes until Ctrl-C or for a time, each at an address of its own (Linux: 127.0.0.0/8), and ' +
        'takes a tenth of them away and back again and again. Commands of this home talk to the first. ' +
        'What they hold lies in HOME/cluster; cairn cluster stop --wipe deletes it.'
    )
    .helpCommand(false)
    .option(
      '--churn <TIME>',
      'how often a tenth goes and comes back (1h)',
      (text) => parseDuration(text),
      3_600_000
    )
    .option('--for <TIME>', 'end by itself after so long, counted from when all are up', (text) =>
      parseDuration(text)
    )
    .option('--capacity <SIZE>', 'of each node (256MiB)', (text) => parseSize(text), TESTNET_CAPACITY_BYTES)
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
    throw new CairnError('BAD_REQUEST', 'only Linux has an address on this machine for each of many nodes', {
      hint: 'cairn cluster start 5'
    })
  }
  const running = await runningNodes(home)
  if (running.length > 0)
    throw new CairnError('LOCKED', `nodes run in ${home} already`, { hint: 'cairn cluster stop' })
  await makeHome(home)
  const plan: NodePlan = {
    ...{ home: homeOf(home, 1), create: { open: true, rules: RULES }, local: true, name: 'n1' },
    ...{ listen: [listenOf(1)], capacity, config: patienceOf(count) }
  }
  const over = new AbortController()
  signal.addEventListener('abort', () => over.abort(signal.reason), { once: true })
  const first = runNode(plan, { out, signal: over.signal })
  first.catch(() => {}) // awaited below
  let testnet: Testnet | undefined
  try {
    const early = first.then(() => {
      throw noCluster(home)
    })
    early.catch(() => {}) // once the invite is there it may end as it likes
    const invite = await Promise.race([inviteOf(session), early])
    testnet = openTestnet({ home, count, invite, capacity, ...told(session, count) })
    const others = Array.from({ length: count - 1 }, (_, i) => i + 2)
    await Promise.race([startAll(session, testnet, others), first])
    const late = forMs === undefined ? signal : AbortSignal.any([signal, AbortSignal.timeout(forMs)])
    const tellCost = tellingCost(session, testnet, count)
    const onAway = (away: number) => tellAway(session, away)
    await Promise.race([churn(testnet, { everyMs, signal: late, onAway }), first])
    await tellCost()
  } finally {
    await testnet?.close()
    over.abort()
  }
  return await first
}

async function inviteOf({ home, signal }: Session): Promise<string> {
  const look = async () => ((await runningNodes(home)).length > 0 ? true : undefined)
  if ((await until(look, { limitMs: FIRST_MS, signal })) !== true) throw noCluster(home)
  return await (await clientOf(targetsOf(await runningNodes(home)))).invite()
}

function told({ out }: Session, count: number) {
  return {
    onChange: (up: number) => out.live.show(() => `${up + 1}/${count} nodes are up`),
    onTrouble: (k: number, why: string) => out.warn(`node ${k} did not start: ${why}`)
  }
}

async function startAll({ out, home, signal }: Session, testnet: Testnet, nodes: number[]): Promise<void> {
  const startedMs = performance.now()
  await testnet.start(nodes)
  const upMs = performance.now() - startedMs
  const client = await clientOf(targetsOf(await runningNodes(home)))
  const all = testnet.up.size + 1
  const look = async () => {
    const alive = (await client.peers()).filter(({ state }) => state === 'alive').length
    out.live.show(() => `${alive}/${all} nodes have found each other`)
    return alive >= all ? true : undefined
  }
  const met = await until(look, { limitMs: FIRST_MS * Math.max(1, all / 50), everyMs: 500, signal })
  out.live.clear()
  const metMs = performance.now() - startedMs
  const value = {
    event: 'ready',
    nodes: all,
    upMs: Math.round(upMs),
    metMs: Math.round(metMs),
    met: met === true
  }
  out.result(value, () => {
    const known =
      met === true ? `the first knows all after ${duration(metMs)}` : 'not all are known to the first yet'
    return `${plural(all, 'node')} up in ${duration(upMs)}; ${known}`
  })
}

/** Begins to count. The returned function says what each node took from then on. */
function tellingCost({ out }: Session, testnet: Testnet, nodes: number): () => Promise<void> {
  const beganMs = performance.now()
  const before = testnet.cost()
  before.catch(() => {}) // it is told to the callers that wait for the nodes
  return async () => {
    const { cpuS } = await before
    const now = await testnet.cost()
    const seconds = (performance.now() - beganMs) / 1_000
    const each = { cpuS: (now.cpuS - cpuS) / nodes, bytes: Math.round(now.bytes / nodes) }
    const value = { event: 'cost', seconds: Math.round(seconds), startCpuS: cpuS, each }
    out.result(value, () => {
      const share = ((100 * each.cpuS) / seconds).toFixed(2)
      const starts = `all starts took ${cpuS.toFixed(0)} s of a core`
      return `each node took ${share} % of a core and ${size(each.bytes)}; ${starts}`
    })
  }
}

function tellAway({ out }: Session, away: number): void {
  out.result({ event: 'churn', away }, () =>
    away === 0 ? 'they are back' : `${plural(away, 'node')} went away`
  )
}
