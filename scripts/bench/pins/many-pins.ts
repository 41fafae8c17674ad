/** The measurements at each number of pins. Requests go to the first node, and the last one restarts. */
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { refId } from '@cairn/core'
import { verifier } from '@cairn/node'
import { cpuSecondsOf, memoryMibOf } from '../daemons.ts'
import { figure, progress } from '../mark/report.ts'
import { median } from '../statistics.ts'
import { cli } from '../systems/cairn.ts'
import { archiveMb, fillArchives, withArchive } from './archives.ts'
import { type Base, keptBase } from './base.ts'
import { type Cluster, loopbackBytes, withCluster } from './cluster.ts'
import { filledPins } from './filled-pins.ts'
import type { AddColumn, Values } from './report.ts'
import { concurrently, createRequests, putPins, type Request } from './requests.ts'

const RESTARTED = 2
const RESTARTS = 3
const COMMAND_RUNS = 3
/** A page costs as much as several other requests. */
const REQUESTS_PER_PAGE = 5
/** Longer than the pause before a comparison of archives is tried again. */
const CATCH_UP_QUIET_WINDOWS = 3
const MEMORY_SAMPLE_MS = 200

export interface PinsOptions {
  directory: string
  sizes: readonly number[]
  /** Timed requests of each kind. */
  requests: number
  missed: number
  restSeconds: number
}

export async function measurePins(options: PinsOptions, addColumn: AddColumn): Promise<void> {
  const { directory, sizes, requests, missed, restSeconds } = options
  for (const size of sizes) {
    const step = (what: string): void => progress(`${figure(size)} pins: ${what}`)
    // The base has its samples, and the pin of its file.
    const filledOf = ({ samples }: Base): number => size - samples.length - 1
    const base = await keptBase(join(directory, `pins-${size}`), requests, async (created) =>
      fillArchives(created, await filledPins(created, filledOf(created)))
    )
    const values = addColumn(`${figure(size)} pins`)
    values.set('archive of a node, MB', await archiveMb(base))
    const missedPins = await withCluster(base, async (cluster) => {
      await cluster.startAll()
      // They have left memory by the end of the rest.
      const removable = await putPins(cluster.node(0).client, requests)
      await cluster.untilQuiet()
      step('starts')
      await measureStarts(cluster, base, values)
      step('rest')
      await measureRest(cluster, restSeconds, values)
      step('requests')
      await measureRequests(cluster, { base, filled: filledOf(base), removable }, values)
      step('catch-up')
      return await measureCatchUp(cluster, missed, values)
    })
    values.set('missed pins that the node still lacks', await countLacking(base, missedPins))
  }
}

/** Restarts a node that has missed nothing. It serves once it has answered the lookup of a pin. */
export async function measureStarts(cluster: Cluster, { file }: Base, values: Values): Promise<void> {
  const rounds: Values[] = []
  while (rounds.length < RESTARTS) {
    await cluster.stop(RESTARTED)
    const [startedMs, bytes] = [performance.now(), loopbackBytes()]
    const { client, pid } = await cluster.start(RESTARTED)
    if ((await client.pins.list({ cid: file })).length !== 1) throw new Error('a started node lacks a pin')
    const round = new Map([
      ['start until the node serves, s', (performance.now() - startedMs) / 1_000],
      ['start until the node serves, CPU s', cpuSecondsOf(pid)]
    ])
    await cluster.untilMet()
    await cluster.untilQuiet()
    round.set('start until the node is quiet, CPU s', cpuSecondsOf(pid))
    round.set('start until the node is quiet, traffic in kB', (loopbackBytes() - bytes) / 1_000)
    round.set('memory after a start, MiB', memoryMibOf(pid, 'VmHWM'))
    round.set('memory after a start, MiB without mapped files', memoryMibOf(pid, 'RssAnon'))
    rounds.push(round)
  }
  for (const title of rounds[0]?.keys() ?? [])
    values.set(title, median(rounds.map((round) => round.get(title) as number)))
}

async function measureRest(cluster: Cluster, seconds: number, values: Values): Promise<void> {
  const [bytes, cpuSeconds] = [loopbackBytes(), cluster.cpuSeconds()]
  await wait(1_000 * seconds)
  values.set('at rest, traffic in kB per second', (loopbackBytes() - bytes) / 1_000 / seconds)
  values.set('at rest, CPU ms per second', (1_000 * (cluster.cpuSeconds() - cpuSeconds)) / seconds)
}

/** Concurrent clients load and warm the nodes. Then each kind of request is timed with one client. */
async function measureRequests(
  cluster: Cluster,
  { base, filled, removable }: { base: Base; filled: number; removable: readonly string[] },
  values: Values
): Promise<void> {
  const node = cluster.node(0)
  const { put, byCid, byTitle, page } = createRequests(node, base, filled)
  const remove: Request = (index) => node.client.pins.rm(removable[index] as string)
  const count = removable.length
  const time = async (what: string, times: number, request: Request): Promise<void> => {
    const cpuSeconds = cluster.cpuSeconds()
    const latencies: number[] = []
    for (let index = 0; index < times; index++) {
      const startedMs = performance.now()
      await request(index)
      latencies.push(performance.now() - startedMs)
    }
    await cluster.untilQuiet()
    values.set(`${what}, ms`, median(latencies))
    values.set(`${what}, CPU ms`, (1_000 * (cluster.cpuSeconds() - cpuSeconds)) / times)
  }
  const command = (name: string) => () => cli('--home', node.home, name)
  let anonymousMib = 0
  const sampling = setInterval(() => {
    anonymousMib = Math.max(anonymousMib, cluster.memoryMib('RssAnon'))
  }, MEMORY_SAMPLE_MS)
  try {
    await concurrently(3 * count, async (index) => {
      await put()
      await byTitle()
      if (index % REQUESTS_PER_PAGE === 0) await page()
    })
    await cluster.untilQuiet()
    await time('put', count, put)
    await time('lookup by CID', count, byCid)
    await time('lookup by title', count, byTitle)
    await time('page of 100 pins', Math.ceil(count / REQUESTS_PER_PAGE), page)
    await time('removal', count, remove)
    await time('`cairn status`', COMMAND_RUNS, command('status'))
    await time('`cairn ls`', COMMAND_RUNS, command('ls'))
  } finally {
    clearInterval(sampling)
  }
  values.set('memory under load, MiB', cluster.memoryMib('VmHWM'))
  values.set('memory under load, MiB without mapped files', anonymousMib)
}

/** Returns the roots of the pins that the node has missed. */
async function measureCatchUp(cluster: Cluster, missed: number, values: Values): Promise<string[]> {
  await cluster.stop(RESTARTED)
  await cluster.untilMet() // a departure during a put would call for a walk of all pins
  const roots = await putPins(cluster.node(0).client, missed)
  await cluster.untilQuiet()
  const [bytes, cpuSeconds] = [loopbackBytes(), cluster.cpuSeconds()]
  await cluster.start(RESTARTED)
  await cluster.untilMet()
  await cluster.untilQuiet(CATCH_UP_QUIET_WINDOWS)
  const what = `start and catch-up after ${figure(missed)} missed pins`
  values.set(`${what}, traffic in kB`, (loopbackBytes() - bytes) / 1_000)
  values.set(`${what}, CPU s`, cluster.cpuSeconds() - cpuSeconds)
  return roots
}

/** No request tells which pins one node has, so this reads its archive. */
function countLacking(base: Base, roots: readonly string[]): Promise<number> {
  const ids = roots.map((name) => refId({ owner: base.owner, name }, verifier().sha256))
  return withArchive(base, RESTARTED, (archive) => ids.filter((id) => archive.read(id) === undefined).length)
}
