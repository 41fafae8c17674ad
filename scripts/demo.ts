/**
 * `npm start`: a demonstration on a local five-node network. Stores a directory, kills a node, waits for
 * repair, adds a sixth node and reads the directory back. Each step prints its measurements. A failed step
 * prints the expected and actual results, and the script exits with 1.
 *
 *   npm start                    stores about 40 MB of node_modules; the network runs until Ctrl-C
 *   npm start -- DIR             stores your own directory
 *   npm start -- --once          stops and deletes everything at the end; exits with 0 if all steps passed
 */
import { mkdir, mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join, relative, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { writeTree } from '@cairn/blocks/fs'
import {
  addNode,
  type ClusterNode,
  type ClusterOptions,
  clientOf,
  format,
  killNode,
  runningNodes,
  startCluster,
  stopCluster,
  targetsOf,
  until
} from '@cairn/cli'
import type { PutResult, Usage } from '@cairn/client'
import { CairnError } from '@cairn/core'
import { compareTrees } from './demo/compare.ts'
import { ownSample, pnpmSample, type Sample, treeOf } from './demo/sample.ts'
import {
  clear,
  description,
  expect,
  failed,
  heading,
  held,
  line,
  live,
  StepFailed,
  step
} from './demo/say.ts'
import { aliveAt, POLL_EVERY_MS, settledUsage, shortAt, usageOf } from './demo/watch.ts'

const NODES = 5
const REPLICAS = 3
/** Shortened for the demonstration. The default is 15 s, so that a restart moves no data. */
const REPAIR_DELAY_MS = 3_000
/** Time limit for the survivors to detect the failure. It takes five seconds on an idle machine. */
const DETECT_LIMIT_MS = 20_000
const REPAIR_LIMIT_MS = 90_000
const JOIN_LIMIT_MS = 90_000
/**
 * Minimum fraction of an even share that the sixth node must hold. Random placement varies less than this.
 */
const SHARE_LEAST = 0.5
/** Interval between repair progress lines. */
const REPORT_EVERY_MS = 1_000
const STEPS = 6

const root = fileURLToPath(new URL('..', import.meta.url))
const { size, rate, plural, count } = format

interface Run {
  home: string
  options: ClusterOptions
  sample: Sample
  signal: AbortSignal
}

const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`

async function startNodes({ options }: Run): Promise<ClusterNode[]> {
  step(1, STEPS, `Start ${NODES} nodes on this machine, each with its own process and data directory`)
  const startedMs = performance.now()
  const nodes = await startCluster(NODES, options)
  for (const { k, name, url, pid } of nodes) description(`n${k}  ${name.padEnd(16)} ${url}  process ${pid}`)
  held(
    `ready in ${seconds(performance.now() - startedMs)}; replication factor ${REPLICAS}, ` +
      `repair starts ${seconds(REPAIR_DELAY_MS)} after a node fails (15 s by default)`
  )
  return nodes
}

async function putSample({ sample, signal }: Run, nodes: ClusterNode[]): Promise<PutResult> {
  step(2, STEPS, `Store a directory: ${sample.name}, ${plural(sample.files, 'file')}, ${size(sample.bytes)}`)
  const client = await clientOf(targetsOf(nodes))
  const startedMs = performance.now()
  const upload = client.putDir(treeOf(sample), { name: sample.name, replicas: REPLICAS, signal })
  for await (const { phase, bytes } of upload.progress()) live(`${phase} ${size(bytes)}`)
  const result = await upload
  const tookMs = performance.now() - startedMs
  description(result.cid.toString())
  expect(
    result.replicas === REPLICAS,
    `receipts from ${REPLICAS} nodes for every block`,
    `only ${result.replicas} for some blocks`
  )
  held(
    `${plural(result.blocks, 'block')} stored on ${REPLICAS} nodes each in ${seconds(tookMs)}, ` +
      `${rate((1_000 * sample.bytes) / tookMs)}`
  )
  return result
}

/** The node that stores the most blocks. */
async function fullest(nodes: ClusterNode[]): Promise<{ victim: ClusterNode; had: Usage }> {
  const all = await Promise.all(nodes.map(async (victim) => ({ victim, had: await usageOf(victim) })))
  return all.reduce((one, other) => (other.had.blocks > one.had.blocks ? other : one))
}

async function killOne({ home, signal }: Run, nodes: ClusterNode[]): Promise<ClusterNode[]> {
  const { victim, had } = await fullest(nodes.slice(1))
  step(3, STEPS, `Kill n${victim.k} (${victim.name}) with SIGKILL to simulate a crash`)
  description(`it held ${plural(had.blocks, 'block')}, ${size(had.bytes)}; recovery is automatic`)
  await killNode(home, victim.k)
  const killedMs = performance.now()
  const survivors = nodes.filter(({ k }) => k !== victim.k)
  let alive: number[] = []
  const agreed = await until(
    async () => {
      alive = await aliveAt(survivors)
      live(`${seconds(performance.now() - killedMs)}: nodes online, as seen by each: ${alive.join(', ')}`)
      return alive.every((members) => members === NODES - 1) ? true : undefined
    },
    { limitMs: DETECT_LIMIT_MS, everyMs: POLL_EVERY_MS, signal }
  )
  expect(
    agreed === true,
    `every survivor to see ${NODES - 1} nodes online within ${seconds(DETECT_LIMIT_MS)}`,
    alive.join(', ')
  )
  held(`all ${survivors.length} other nodes detected the failure in ${seconds(performance.now() - killedMs)}`)
  await watchHeal(survivors, { killedMs, signal })
  return survivors
}

interface Loss {
  killedMs: number
  signal: AbortSignal
}

async function watchHeal(survivors: ClusterNode[], { killedMs, signal }: Loss): Promise<void> {
  step(4, STEPS, `Watch the other nodes restore the lost copies`)
  let worst = 0
  let worstBytes = 0
  let lastReported = -1
  let sentMs = 0
  const healed = await until(
    async () => {
      const { blocks: below, bytes } = await shortAt(survivors)
      worst = Math.max(worst, below)
      worstBytes = Math.max(worstBytes, bytes)
      const nowMs = performance.now()
      if (below !== lastReported && (below === 0 || nowMs - sentMs >= REPORT_EVERY_MS)) {
        description(
          `${seconds(nowMs - killedMs).padStart(7)}  ${plural(below, 'block')} below ${REPLICAS} copies`
        )
        lastReported = below
        sentMs = nowMs
      }
      return worst > 0 && below === 0 ? true : undefined
    },
    { limitMs: REPAIR_LIMIT_MS, everyMs: POLL_EVERY_MS, signal }
  )
  expect(
    healed === true,
    `no block below ${REPLICAS} copies within ${seconds(REPAIR_LIMIT_MS)}`,
    worst === 0
      ? 'no block was ever reported as under-replicated'
      : `${count(lastReported)} blocks still under-replicated`
  )
  const tookMs = performance.now() - killedMs
  held(
    `up to ${plural(worst, 'block')}, ${size(worstBytes)}, lacked a copy; ` +
      `back to ${REPLICAS} copies ${seconds(tookMs)} after the crash ` +
      `(detection, ${seconds(REPAIR_DELAY_MS)} repair delay, copying)`
  )
}

async function joinSixth({ options, signal }: Run, survivors: ClusterNode[]): Promise<ClusterNode[]> {
  step(5, STEPS, 'Add a sixth node with an invite and wait for rebalancing')
  const startedMs = performance.now()
  const sixth = await addNode(options)
  description(`n${sixth.k}  ${sixth.name.padEnd(16)} ${sixth.url}  process ${sixth.pid}`)
  const nodes = [...survivors, sixth]
  // The total includes the blocks of the digest record as well as those of the files.
  const kept = await (await clientOf(targetsOf(survivors))).status()
  const even = (kept.blocks * REPLICAS) / nodes.length
  let seen = ''
  const settled = await until(
    async () => {
      const alive = await aliveAt(nodes)
      const { blocks, bytes } = await usageOf(sixth)
      seen = `${plural(blocks, 'block')}, ${size(bytes)}; nodes online, as seen by each: ${alive.join(', ')}`
      live(`${seconds(performance.now() - startedMs)}: ${seen}`)
      if (alive.some((members) => members !== nodes.length) || blocks < SHARE_LEAST * even) return undefined
      const short = await shortAt(nodes)
      seen += `; ${plural(short.blocks, 'block')} below ${REPLICAS} copies`
      return short.blocks === 0 ? true : undefined
    },
    { limitMs: JOIN_LIMIT_MS, everyMs: POLL_EVERY_MS, signal }
  )
  expect(
    settled === true,
    `${count(SHARE_LEAST * even)}+ blocks on it within ${seconds(JOIN_LIMIT_MS)}, and none under-replicated`,
    seen
  )
  const usage = await settledUsage(sixth, { limitMs: JOIN_LIMIT_MS, signal })
  const share = Math.round((100 * usage.blocks) / even)
  held(
    `it holds ${plural(usage.blocks, 'block')}, ${size(usage.bytes)} (${share} % of an even share) ` +
      `${seconds(performance.now() - startedMs)} after it started`
  )
  return nodes
}

async function getBack({ home, sample, signal }: Run, nodes: ClusterNode[], put: PutResult): Promise<void> {
  step(6, STEPS, 'Download the directory and compare it byte for byte')
  const target = join(home, 'fetched')
  await rm(target, { recursive: true, force: true })
  const client = await clientOf(targetsOf(nodes))
  const startedMs = performance.now()
  try {
    let bytes = 0
    await writeTree(put.cid, (cid) => client.getBlock(cid, { signal }), target, {
      onProgress: (progress) => {
        bytes += progress.bytes
        live(`downloaded ${size(bytes)}`)
      }
    })
    const tookMs = performance.now() - startedMs
    description(
      `downloaded in ${seconds(tookMs)}, ${rate((1_000 * sample.bytes) / tookMs)}, every block verified`
    )
    const same = await compareTrees(sample, target).catch((error: Error) => {
      throw new StepFailed('identical directories', error.message)
    })
    held(
      `identical to the original: ${plural(same.files, 'file')}, ` +
        `${plural(same.directories, 'directory', 'directories')}, ${plural(same.symlinks, 'symlink')}, ` +
        size(same.bytes)
    )
  } finally {
    await rm(target, { recursive: true, force: true })
  }
}

/** The highest peak RSS of any node, or undefined without /proc. */
async function peakMemory(nodes: ClusterNode[]): Promise<number | undefined> {
  const peaks = await Promise.all(
    nodes.map(async ({ pid }) => {
      const status = await readFile(`/proc/${pid}/status`, 'utf8').catch(() => '')
      return 1_024 * Number(/VmHWM:\s+(\d+) kB/.exec(status)?.[1] ?? 0)
    })
  )
  const peak = Math.max(...peaks)
  return peak > 0 ? peak : undefined
}

async function allSteps(run: Run): Promise<void> {
  const startedMs = performance.now()
  const nodes = await startNodes(run)
  const put = await putSample(run, nodes)
  const survivors = await killOne(run, nodes)
  const six = await joinSixth(run, survivors)
  await getBack(run, six, put)
  const peak = await peakMemory(six)
  line()
  heading(
    `All steps passed in ${seconds(performance.now() - startedMs)}.` +
      (peak === undefined ? '' : ` Peak memory of the largest node: ${size(peak)}.`)
  )
}

function printNextSteps(home: string): void {
  const shown = relative(process.cwd(), home) || '.'
  line()
  line(`The network runs until you press Ctrl-C. Try these in another terminal, in ${process.cwd()}:`)
  for (const text of [
    process.platform === 'win32' ? `$env:CAIRN_HOME = "$PWD\\${shown}"` : `export CAIRN_HOME=$PWD/${shown}`,
    'npx cairn status                    show replication health',
    'npx cairn open                      open the web UI',
    'npx cairn peers                     list the nodes',
    'echo hello | npx cairn put -        store data',
    'npx cairn ls                        list stored data',
    'npx cairn cluster kill 2            kill another node, then run: npx cairn status',
    'npx cairn cluster add               add a node',
    'npx cairn cluster stop --wipe       stop the network and delete its data'
  ]) {
    line(`  ${text}`)
  }
  line(`The next \`npm start\` deletes this network's data and starts a new network.`)
}

interface Arguments {
  once: boolean
  folder: string | undefined
}

function parseArguments(args: readonly string[]): Arguments {
  const unknown = args.find((arg) => arg.startsWith('-') && arg !== '--once')
  const folders = args.filter((arg) => !arg.startsWith('-'))
  if (unknown !== undefined || folders.length > 1) {
    throw new CairnError('BAD_REQUEST', `unexpected argument: ${unknown ?? folders.join(' ')}`, {
      hint: 'npm start -- [DIR] [--once]'
    })
  }
  // npm runs scripts in the project root and passes the user's working directory in INIT_CWD.
  const from = process.env.INIT_CWD ?? process.cwd()
  return {
    once: args.includes('--once'),
    folder: folders[0] === undefined ? undefined : resolve(from, folders[0])
  }
}

async function prepare({ once, folder }: Arguments, signal: AbortSignal): Promise<Run> {
  const sample = folder === undefined ? await pnpmSample(root) : await ownSample(folder)
  const home = once ? await mkdtemp(join(tmpdir(), 'cairn-testnet-')) : join(root, '.cairn')
  if (!once) {
    const running = await runningNodes(home)
    if (running.length > 0) {
      throw new CairnError('LOCKED', `a ${running.length}-node test network is already running in ${home}`, {
        hint: `CAIRN_HOME=${home} npx cairn cluster stop`
      })
    }
    await stopCluster(home, { wipe: true })
    await mkdir(home, { recursive: true, mode: 0o700 })
  }
  const options = { home, replicas: REPLICAS, repairDelayMs: REPAIR_DELAY_MS, whilePid: process.pid, signal }
  return { home, options, sample, signal }
}

async function cleanUp({ home }: Run, once: boolean): Promise<void> {
  await stopCluster(home, { wipe: once })
  if (once) await rm(home, { recursive: true, force: true })
}

async function untilStopped({ home, signal }: Run): Promise<void> {
  while (!signal.aborted && (await runningNodes(home)).length > 0) {
    await until(() => (signal.aborted ? true : undefined), { limitMs: 1_000 })
  }
}

function reportFailure(error: unknown): void {
  clear()
  if (error instanceof StepFailed) failed(error)
  else if (CairnError.is(error)) {
    process.stderr.write(
      `error: ${error.message}  ${error.code}\n${error.shellHint ? `  try: ${error.shellHint}\n` : ''}`
    )
  } else process.stderr.write(`${error instanceof Error ? error.stack : error}\n`)
}

/** Returns the exit code. */
async function main(args: readonly string[]): Promise<number> {
  const stop = new AbortController()
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => stop.abort())
  let run: Run | undefined
  let once = true
  let exit = 0
  try {
    const parsed = parseArguments(args)
    once = parsed.once
    heading('Cairn demo: a five-node network survives a node failure')
    run = await prepare(parsed, stop.signal)
    await allSteps(run)
    if (!once) {
      printNextSteps(run.home)
      await untilStopped(run)
    }
  } catch (error) {
    exit = stop.signal.aborted ? 130 : 1
    if (!stop.signal.aborted) reportFailure(error)
  }
  if (run !== undefined) {
    if (!once) line('stopping the nodes')
    await cleanUp(run, once)
    line(once ? 'Stopped all nodes and deleted their data.' : `Stopped. The data remains in ${run.home}.`)
  }
  return exit
}

process.exit(await main(process.argv.slice(2)))
