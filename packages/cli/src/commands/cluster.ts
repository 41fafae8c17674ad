/** `cairn cluster`: a local test cluster of real nodes. */
import { omitUndefined } from '@cairn/core'
import { type Command, Option } from 'commander'
import {
  addNode,
  CLUSTER_NODES_MAX,
  type ClusterNode,
  type ClusterOptions,
  killNode,
  noCluster,
  returnNodes,
  runningNodes,
  sharedServing,
  startCluster,
  stopCluster,
  targetsOf
} from '../local/cluster.ts'
import { until } from '../local/processes.ts'
import { EXIT } from '../output/failure.ts'
import { duration, plural, safe, table } from '../output/format.ts'
import { during } from '../output/progress.ts'
import { clusterHomes } from '../session/home.ts'
import { clientOf } from '../session/host.ts'
import { parseCount, parseDuration, parseHost, parsePort } from '../session/parse.ts'
import { servingPlan } from '../session/serving.ts'
import { act, type Program, type Session, setting } from '../session/session.ts'
import { replicasOption, servingFlagsOf, tlsFlags } from './options.ts'

const NODES_DEFAULT = 5

export function addCluster(root: Command, program: Program): void {
  const cluster = root
    .command('cluster')
    .summary('run a local test cluster: start, stop, kill, add, status')
    .description(
      'Run several nodes on this machine, each with its own process and a directory under HOME/cluster.'
    )
    .helpCommand(false)
  addClusterStart(cluster, program)
  cluster
    .command('stop')
    .summary('stop all nodes cleanly')
    .option('--wipe', 'also delete all their data')
    .action(act(program, stop))
  cluster
    .command('kill')
    .summary('kill node K to simulate a crash (SIGKILL)')
    .argument('<K>', 'node number: 1, 2, …')
    .action(act(program, kill))
  cluster.command('add').summary('add a node').action(act(program, add))
  cluster.command('status').summary('list the running nodes').action(act(program, status))
}

function addClusterStart(cluster: Command, program: Program): void {
  const command = cluster
    .command('start')
    .summary('start N nodes, or restart the killed ones')
    .argument('[N]', `number of nodes (default: those of the stopped cluster, or ${NODES_DEFAULT})`)
    .option('-d, --detach', 'run in the background until `cairn cluster stop`')
    .option('--s3', 'also serve the S3 API')
    .addOption(new Option('--no-s3').hideHelp())
    .option('--host <ADDRESS>', 'address of the HTTP API, web UI and S3; 0.0.0.0 for all', (text) =>
      parseHost(text)
    )
    .option('--s3-port <PORT>', 'S3 port of the first node (default: as before, or 7480)', (text) =>
      parsePort(text)
    )
    .addOption(replicasOption())
    .option('--port <PORT>', 'HTTP port of the first node (default: as before, or 7401)', (text) =>
      parsePort(text)
    )
    .option(
      '--repair-delay <TIME>',
      'delay before repairing a block that lacks one copy (default: 15s)',
      (text) => parseDuration(text)
    )
  tlsFlags(command).action(act(program, start))
}

interface StartOptions {
  detach?: boolean
  port?: number
  s3?: boolean
  s3Port?: number
}

async function start(session: Session, count: string | undefined, command: Command): Promise<number> {
  const { out, home, signal } = session
  const existing = (await clusterHomes(home)).at(-1)?.k
  const n = parseCount(count ?? `${existing ?? NODES_DEFAULT}`, 'a number of nodes', {
    least: 1,
    most: CLUSTER_NODES_MAX
  })
  const { detach, port, s3, s3Port } = command.opts<StartOptions>()
  const serving = sharedServing(servingFlagsOf(command))
  servingPlan(serving) // refuses half a certificate before any node starts
  const options = { ...clusterOptions(session, command), serving, ...omitUndefined({ port, s3, s3Port }) }
  const restarted = await during(out.live, 'starting nodes', () => returnNodes(options))
  if (restarted !== undefined) {
    const value = { event: 'ready', home, nodes: restarted.map(withoutToken) }
    out.result(value, () => tableOf(restarted))
    return EXIT.ok
  }
  const startedMs = performance.now()
  let ready = 0
  let failures = 0
  const nodes = await startCluster(n, {
    ...options,
    ...omitUndefined({ whilePid: detach === true ? undefined : process.pid }),
    onReady: () => {
      ready++
      out.live.show(() => `starting ${ready}/${n} nodes`)
    },
    onConverging: (alive) => out.live.show(() => `${alive}/${ready} nodes connected`),
    onFailure: ({ message, hint }) => {
      failures++
      out.warn(hint === undefined ? message : `${message}\n  ${hint}`)
    }
  })
  await reportStart(session, nodes, { elapsedMs: performance.now() - startedMs, detached: detach === true })
  const exit = failures === 0 ? EXIT.ok : EXIT.failure
  if (detach === true) return exit
  await untilStopped(home, signal)
  out.info('stopping the cluster')
  await stopCluster(home)
  out.info(
    'stopped. Restart with cairn cluster start, ' + 'or delete the data with cairn cluster stop --wipe'
  )
  return exit
}

function clusterOptions(session: Session, command: Command): ClusterOptions {
  const replicas = setting(session, command, 'replicas')
  const repairDelayMs = setting(session, command, 'repairDelay')
  return {
    home: session.home,
    signal: session.signal,
    ...omitUndefined({ replicas, repairDelayMs })
  }
}

/** Waits for Ctrl-C, or until another command has stopped every node. */
async function untilStopped(home: string, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    const hasFinished = await until(
      async () => (signal.aborted || (await runningNodes(home)).length === 0 ? true : undefined),
      { limitMs: 1_000 }
    )
    if (hasFinished === true) return
  }
}

async function reportStart(
  { out, home }: Session,
  nodes: readonly ClusterNode[],
  { elapsedMs, detached }: { elapsedMs: number; detached: boolean }
): Promise<void> {
  const { network } = await (await clientOf(targetsOf(nodes))).node()
  const value = {
    event: 'ready',
    home,
    network,
    tookMs: Math.round(elapsedMs),
    nodes: nodes.map(withoutToken)
  }
  out.result(value, () => tableOf(nodes))
  const ready = `${plural(nodes.length, 'node')}, replication ${network.replicas}, data in ${home}/cluster`
  const stop = `${detached ? '' : 'Ctrl-C, or '}cairn cluster stop`
  out.info(`${out.prose('green', '✓')} ${ready}    ready in ${duration(elapsedMs)}`)
  out.info(`  Try: echo hi | cairn put -      Kill one: cairn cluster kill 2      Stop: ${stop}`)
  for (const { k, tls } of nodes) if (tls) out.info(`  n${k} SHA-256 ${tls.fingerprint}`)
  if (nodes[0]?.s3 !== undefined) out.info('  S3 credentials: cairn s3 keys')
}

function withoutToken({ token: _token, ...node }: ClusterNode): Omit<ClusterNode, 'token'> {
  return node
}

const row = ({ k, name, url }: ClusterNode): string[] => [`n${k}`, safe(name), url]

function tableOf(nodes: readonly ClusterNode[], withProcess = false): string {
  const hasS3 = nodes.some(({ s3 }) => s3 !== undefined)
  const more = (pid: string, s3 = '-'): string[] => [...(withProcess ? [pid] : []), ...(hasS3 ? [s3] : [])]
  const rows = nodes.map((node) => [...row(node), ...more(`${node.pid}`, node.s3)])
  return table(['NODE', 'NAME', 'INTERFACE', ...more('>PROCESS', 'S3')], rows)
}

async function stop({ out, home }: Session, command: Command): Promise<void> {
  const { wipe } = command.opts<{ wipe?: boolean }>()
  const stopping = () => stopCluster(home, { wipe: wipe === true })
  const { nodes, killed, wiped } = await during(out.live, 'stopping the cluster', stopping)
  for (const k of killed)
    out.warn(`node ${k} did not stop in time and was killed; no acknowledged data is lost`)
  out.result({ stopped: nodes, killed, wiped }, () =>
    nodes === 0 ? 'no cluster was running' : `stopped ${plural(nodes, 'node')}`
  )
  if (wiped) out.info(nodes === 0 ? 'deleted the data of an earlier cluster' : 'deleted their data')
}

async function kill({ out, home }: Session, text: string): Promise<void> {
  const k = parseCount(text.replace(/^n/, ''), 'a node of the cluster', { least: 1, most: 10_000 })
  const { name, pid } = await killNode(home, k)
  out.result({ killed: k, name, pid }, () => `killed n${k} ${safe(name)} (process ${pid})`)
  out.info('Watch it heal: cairn status      Bring it back: cairn cluster start')
}

async function add(session: Session, command: Command): Promise<void> {
  const adding = () => addNode(clusterOptions(session, command))
  const node = await during(session.out.live, 'starting a node', adding)
  session.out.result(
    { event: 'ready', ...withoutToken(node) },
    () => `added ${[...row(node), node.s3 ?? ''].join('  ').trimEnd()}`
  )
}

async function status({ out, home }: Session): Promise<void> {
  const nodes = await runningNodes(home)
  if (nodes.length === 0) throw noCluster(home)
  out.result({ nodes: nodes.map(withoutToken) }, () => tableOf(nodes, true))
}
