/**
 * Cost of many blocks on three real nodes, with 16-byte blocks in place of 1 MiB ones: put rate, memory,
 * restart, replacement of a node, and bytes per block. Linux only.
 *
 * Run: npm run bench -- large [--blocks 1000000] [--fast] [--window 60]
 * With --fast only the first and the last puts go through the nodes (`large-fill.ts` writes the others), and
 * the replacement is projected from a window of that many seconds.
 */
import { randomBytes } from 'node:crypto'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { type Block, carOf, fileBlocks } from '@cairn/blocks'
import { clientOf, kill, met, type Node, stop, type World, withNodes } from '../../test/support/nodes.ts'
import { currentBundle } from '../cli-bundle.mjs'
import { cpuSecondsOf, freePorts, memoryMibOf, run } from './daemons.ts'
import { flagsOf } from './flags.ts'
import { BLOCK_BYTES, copyStore, fillStore, UPLOAD_BLOCKS } from './large-fill.ts'

const { blocks, fast, window: windowS } = flagsOf({ blocks: 1_000_000, fast: false, window: 60 })
const BLOCKS_MIN = 10_000
const POLL_MS = 500
const PROGRESS_MS = 5_000
const HEALTHY_TIMEOUT_MS = 1_800_000

if (!Number.isSafeInteger(blocks) || blocks < BLOCKS_MIN || !(windowS >= 1)) {
  console.error(`--blocks must be a whole number from ${BLOCKS_MIN}, and --window at least 1 second`)
  process.exit(2)
}
/** Blocks in each of the two timed puts. A tenth as many warm the nodes up before each. */
const sample = Math.min(UPLOAD_BLOCKS, Math.floor(blocks * 0.4))
const warmUp = Math.floor(sample / 10)
const main = currentBundle('modules')

const nowS = (): number => performance.now() / 1_000
const figure = (value: number): string => value.toLocaleString('en', { maximumFractionDigits: 1 })
const row = (what: string, value: string, aim = ''): void =>
  console.log(`${what.padEnd(68)}${value.padStart(10)}${aim && `   aim: ${aim}`}`)

let progressMs = 0
function progress(text: string, always = false): void {
  if (!always && performance.now() < progressMs + PROGRESS_MS) return
  progressMs = performance.now()
  console.error(`[${nowS().toFixed(0).padStart(5)} s] ${text}`)
}

interface Cost {
  seconds: number
  /** Of all nodes together. */
  cpu: number
}

const cpuOf = (nodes: readonly Node[]): number => nodes.reduce((sum, { pid }) => sum + cpuSecondsOf(pid), 0)
const held = async (node: Node): Promise<number> => (await clientOf([node]).node()).usage.blocks
const shown = ({ seconds, cpu }: Cost): string => `${figure(seconds)} s, CPU ${figure(cpu)} s`

async function timed(nodes: readonly Node[], work: () => Promise<unknown>): Promise<Cost> {
  const [startedS, before] = [nowS(), cpuOf(nodes)]
  await work()
  return { seconds: nowS() - startedS, cpu: cpuOf(nodes) - before }
}

/** Puts one file of `count` leaves. Building its CAR is not timed. */
async function put(nodes: readonly Node[], count: number): Promise<Cost> {
  const all: Block[] = []
  const file = fileBlocks([randomBytes(count * BLOCK_BYTES)], { chunkBytes: BLOCK_BYTES })
  for await (const { cid, bytes } of file) all.push({ cid, bytes: Uint8Array.from(bytes) })
  const parts = await Array.fromAsync(carOf([(all.at(-1) as Block).cid], all))
  const car = Buffer.concat(parts)
  return timed(nodes, () => clientOf(nodes.slice(0, 1)).car.import(car))
}

/** Waits until every node holds the same number of blocks and reports HEALTHY with all nodes alive. */
async function healthy(nodes: readonly Node[]): Promise<void> {
  for (const untilMs = performance.now() + HEALTHY_TIMEOUT_MS; performance.now() < untilMs;) {
    // A node that is still summarizing its slots may not answer in time.
    const seen = await Promise.allSettled(nodes.map((node) => clientOf([node]).status()))
    const states = seen.map((one) => {
      if (one.status === 'rejected') return String(one.reason)
      return `${one.value.verdict}, ${one.value.alive} alive, ${one.value.usage.blocks} blocks`
    })
    if (new Set(states).size === 1 && states[0]?.startsWith(`healthy, ${nodes.length} alive`)) return
    if (!nodes.every((node) => node.alive())) throw new Error(`a node has exited: ${states.join('; ')}`)
    progress(`waiting for HEALTHY: ${states.join('; ')}`)
    await wait(POLL_MS)
  }
  throw new Error('the nodes do not become HEALTHY')
}

/** Returns the cost of the puts, and the seconds from then until `status` reports HEALTHY. */
async function timedPut(nodes: readonly Node[], which: string): Promise<Cost & { statusS: number }> {
  progress(`putting the ${which} ${figure(sample)} blocks`, true)
  await put(nodes, warmUp)
  await healthy(nodes)
  const cost = await put(nodes, sample)
  const after = await timed(nodes, async () => {
    const { verdict, reason } = await clientOf(nodes.slice(0, 1)).status()
    if (verdict === 'healthy') return
    console.log(`  status right after the puts: ${verdict}, ${reason}`)
    await healthy(nodes)
  })
  console.log(`  ${which} ${figure(sample)} puts: ${shown(cost)}; then until HEALTHY: ${shown(after)}`)
  await healthy(nodes)
  return { ...cost, statusS: after.seconds }
}

/** Starts a node on a fixed port, so that the nodes find each other after all have restarted. */
async function startNode(world: World, name: string, member?: Node): Promise<Node> {
  if (main === undefined) throw new Error('the CLI is not built: start this with `npm run bench`')
  const invite = member === undefined ? {} : { join: await clientOf([member]).invite() }
  const [port] = await freePorts(1)
  return world.start(name, { main, flags: ['--listen', `127.0.0.1:${port}`], ...invite })
}

async function startThree(world: World): Promise<Node[]> {
  const first = await startNode(world, 'n1')
  const nodes = [first, await startNode(world, 'n2', first), await startNode(world, 'n3', first)]
  await met(nodes)
  return nodes
}

/** Starts stopped nodes. Returns them, and the time until they are HEALTHY. */
async function startAgain(world: World, stopped: readonly Node[]): Promise<[Node[], Cost]> {
  const startedS = nowS()
  const nodes = await Promise.all(stopped.map((node) => world.restart(node)))
  await healthy(nodes)
  return [nodes, { seconds: nowS() - startedS, cpu: cpuOf(nodes) }]
}

async function fillOffline(world: World, nodes: readonly Node[], target: number): Promise<Node[]> {
  const [first, ...others] = nodes as [Node, ...Node[]]
  const { owner } = (await clientOf([first]).node()).network
  if (owner === undefined) throw new RangeError('the network is not private')
  await stop(nodes)
  await fillStore(first.home, owner, target, (count) => progress(`offline fill: ${figure(count)} blocks`))
  progress('copying the store', true)
  for (const { home } of others) await copyStore(first.home, home)
  await run('sync', ['--file-system', world.folder])
  return (await startAgain(world, nodes))[0]
}

/** Returns the seconds that the puts took. */
async function fillOnline(nodes: readonly Node[], target: number): Promise<number> {
  let seconds = 0
  for (let count = await held(nodes[0] as Node); count < target; count = await held(nodes[0] as Node)) {
    progress(`putting: ${figure(count)} blocks`)
    seconds += (await put(nodes, Math.min(UPLOAD_BLOCKS, target - count))).seconds
  }
  return seconds
}

/** Replaces the last node with an empty one. Returns the seconds until it holds every block. */
async function replace(world: World, nodes: readonly Node[]): Promise<number> {
  const [first, second, victim] = nodes as [Node, Node, Node]
  const total = await held(first)
  progress('replacing a node', true)
  await kill([victim])
  await met([first, second])
  await clientOf([first]).admin.forget(victim.id)
  const fresh = await startNode(world, 'n4', first)
  const all = [first, second, fresh]
  const [startedS, before] = [nowS(), cpuOf(all)]
  let count = 0
  /** The projection uses the rate after the first third of the window, which includes joining. */
  let early = { count, atS: startedS }
  while (count < total && !(fast && nowS() - startedS >= windowS)) {
    await wait(POLL_MS)
    count = await held(fresh)
    if (nowS() - startedS < windowS / 3) early = { count, atS: nowS() }
    progress(`replacing: ${figure(count)} of ${figure(total)} blocks`)
  }
  const cost = { seconds: nowS() - startedS, cpu: cpuOf(all) - before }
  console.log(`  replacement: ${figure(count)} of ${figure(total)} blocks in ${shown(cost)}`)
  if (count >= total) return cost.seconds
  return cost.seconds + ((total - count) * (nowS() - early.atS)) / (count - early.count)
}

/** The highest resident size of any node, and its part that is not mapped from files, MiB. */
const peak = { resident: 0, anonymous: 0 }

function sampleMemory(nodes: readonly Node[]): void {
  for (const { pid } of nodes) {
    peak.resident = Math.max(peak.resident, memoryMibOf(pid, 'VmHWM'))
    peak.anonymous = Math.max(peak.anonymous, memoryMibOf(pid, 'RssAnon'))
  }
}

/** Reports a stopped node's bytes per block, without the blocks' own bytes and the fixed ballast. */
async function reportDisk({ home }: Node, count: number): Promise<void> {
  const size = async (...path: string[]): Promise<number> =>
    Number.parseInt(await run('du', ['-sb', join(home, 'store', ...path)]), 10)
  const index = (await size('index')) / count
  const all = ((await size()) - (await size('ballast'))) / count - BLOCK_BYTES
  row('index and claims per block on disk, bytes', all.toFixed(0), '200')
  console.log(`  of which index: ${index.toFixed(0)}`)
}

async function measure(world: World): Promise<void> {
  console.log(`three nodes, ${figure(blocks)} blocks of ${BLOCK_BYTES} bytes on each`)
  if (fast) {
    console.log(
      'FAST PATH: between the first and the last puts, one store is filled offline and copied, with'
    )
    console.log(
      `shared sealed segments. Total put time is estimated, and replacement projected from ${windowS} s.`
    )
  }
  let nodes = await startThree(world)
  const first = await timedPut(nodes, 'first')
  const target = blocks - sample - warmUp
  if (fast) nodes = await fillOffline(world, nodes, target)
  const betweenS = fast ? undefined : await fillOnline(nodes, target)
  const last = await timedPut(nodes, 'last')
  row(`time to put ${figure(sample)} more, of the first`, (last.seconds / first.seconds).toFixed(2), '1.5')
  row('status right after, until HEALTHY, s', figure(last.statusS), '2')

  progress('restarting all nodes', true)
  const count = await held(nodes[0] as Node)
  await stop(nodes)
  await reportDisk(nodes[0] as Node, count)
  const [restarted, clean] = await startAgain(world, nodes)
  row('restart of all nodes until HEALTHY, s', figure(clean.seconds), '20')
  await kill(restarted)
  const [recovered, crash] = await startAgain(world, restarted)
  console.log(`  after a clean stop: ${shown(clean)}; after kill -9: ${shown(crash)}`)

  const timedS = first.seconds + last.seconds
  const putsS = betweenS === undefined ? (timedS * count) / (2 * sample) : timedS + betweenS
  const replaceS = await replace(world, recovered)
  const how = fast ? ' (projected)' : ''
  row(`replacing a node, of the time the puts took${how}`, (replaceS / putsS).toFixed(2), '1.0')
  console.log(`  replacement: ${figure(replaceS)} s; puts: ${figure(putsS)} s${how}`)
  row('peak memory per node, MiB', peak.resident.toFixed(0), '400')
  console.log(`  without mapped files: ${peak.anonymous.toFixed(0)}`)
}

await withNodes(async (world) => {
  const interrupted = (): void => {
    for (const { pid } of world.nodes()) process.kill(pid, 'SIGKILL')
    rmSync(world.folder, { recursive: true, force: true, maxRetries: 5 })
    process.exit(130)
  }
  process.on('SIGINT', interrupted).on('SIGTERM', interrupted)
  const sampling = setInterval(() => sampleMemory(world.nodes()), POLL_MS)
  try {
    await measure(world)
  } finally {
    clearInterval(sampling)
  }
})()
