/**
 * A random run in which nothing fails. One folder changes as `support/edits.ts` draws it, and its name is
 * removed, expires and returns. Garbage is collected after every step. The retained states are then read, and
 * the incremental claims are compared with the plain walk of `fsck`.
 */
import * as assert from 'uvu/assert'
import {
  drawNameEvents,
  type Files,
  type NameEvent,
  type NameSettings,
  nextVersion
} from '../../support/edits.ts'
import type { Program } from '../machine/bundle.ts'
import { createRandom, type Random } from '../machine/random.ts'
import { takeCensus } from '../oracle/census.ts'
import { isVersionOf } from '../oracle/history.ts'
import type { Host } from '../scenario/host.ts'
import { formFriendsNetwork, formNetwork, untilHealthy } from '../scenario/network.ts'
import { DAY, MINUTE, SECOND, type Simulation, simulate } from '../scenario/simulate.ts'
import { KEY, NAME, TOOLS, type Tool } from './tools.ts'

const CREATIONS = 3
/**
 * Further updates of the last name. A wrong count shows only once the states with the copies are released.
 */
const LAST_UPDATES = 5
/** The small files are packed if encrypted, and travel with the commit of a bucket. */
const SHAPE = { files: 5, fileBytes: [2_000, 2_000, 140_000] }
/** Longer than the lifetimes of the names and of the pins of replaced versions. */
const EXPIRY_MS = 32 * DAY
/** Lets every node scan its names. */
const SCAN_MS = 25 * SECOND

/** Successive seeds take these in turn. */
const USES = [
  { tool: 'put', network: 'private' },
  { tool: 'backup', network: 'private' },
  { tool: 'bucket', network: 'private' },
  { tool: 'put', network: 'friends' },
  { tool: 'put with a key', network: 'private' },
  { tool: 'backup', network: 'friends' }
] as const

/** The seeds that CI plays. The last copies a folder in a way that few seeds do (`mutants.ts`). */
export const SAMPLE_SEEDS = [1, 2, 3, 4, 23]

export const useOf = (seed: number) => USES[(seed - 1) % USES.length]!

export interface Run {
  readonly sim: Simulation
  readonly random: Random
  readonly tool: Tool
  readonly user: Host
  readonly versions: Files[]
  /** Files that every version has, beside those that the edits change. */
  constant: Files
  /** The keys of all blocks that the name has had. */
  readonly written: Set<string>
  /** Undefined while the name does not exist. Its states are distinct, and the newest is last. */
  name: { settings: NameSettings; states: { root: string; files: Files }[] } | undefined
}

export async function startRun(sim: Simulation, seed: number): Promise<Run> {
  const { tool, network } = useOf(seed)
  const hosts = ['a', 'b', 'c'].map((name) => sim.host(name))
  const form = network === 'private' ? formNetwork : formFriendsNetwork
  await form(
    sim,
    hosts.map((host) => [host, '--capacity 256MiB'])
  )
  const user = hosts[0]!
  // A confirmed phrase would encrypt every backup.
  if (tool !== 'backup') await user.cairn('key phrase')
  if (tool === 'put with a key') await user.cairn(`key new ${KEY}`)
  if (tool === 'bucket') user.s3Key = JSON.parse((await user.cairn('s3 keys add --private --json')).stdout)
  const random = createRandom(`${seed} everyday`)
  return {
    sim,
    random,
    tool: TOOLS[tool],
    user,
    versions: [],
    constant: {},
    written: new Set(),
    name: undefined
  }
}

export async function playEvent(run: Run, event: NameEvent): Promise<void> {
  const { sim, tool, user, versions, constant } = run
  sim.record(`-- ${JSON.stringify(event)}`)
  if (event.type === 'remove' || event.type === 'expire') {
    if (event.type === 'expire' && tool.termsOf(run.name!.settings).lifetimeMs > 0)
      await outlastLifetimes(run)
    else await user.cairn(tool.options + tool.removal)
    run.name = undefined
    return
  }
  const edited = nextVersion(versions, run.random, SHAPE)
  const files = { ...edited, ...constant }
  if (event.type === 'create') {
    run.name = { settings: event.settings, states: [] }
    await tool.create(user, files, event.settings)
  } else await tool.update(user, files, { ...versions.at(-1), ...constant })
  versions.push(edited)
  await recordState(run, files)
}

async function recordState({ sim, tool, user, written, ...run }: Run, files: Files): Promise<void> {
  const name = run.name!
  const { stdout } = await user.cairn(`${tool.options}ref get ${NAME} --latest --json`)
  const { root, replicas, lifetimeMs, keep, metadata } = JSON.parse(stdout)
  assert.equal(
    { replicas, lifetimeMs, keep },
    tool.termsOf(name.settings),
    'the name has other settings than it was given'
  )
  const digests: string[] = metadata.digests?.split(' ') ?? []
  if (name.states.length === 0) assert.ok(digests.length <= 1, 'the name has inherited digest records')
  const earlier = name.states.filter((state) => state.root !== root)
  name.states = [...earlier, { root, files }].slice(-tool.statesOf(name.settings))
  const census = takeCensus(sim.hosts)
  for (const tree of [root, ...digests])
    for (const key of census.blocksOf({ root: tree, files })) written.add(key)
}

export async function outlastLifetimes({ sim }: Run): Promise<void> {
  sim.jump(EXPIRY_MS)
  await sim.sleep(2 * SCAN_MS)
}

export async function collect({ sim }: Run): Promise<void> {
  for (const host of sim.hosts) await host.withClient('gc', (client) => client.admin.gc({ now: true }))
}

export async function checkRetained({ sim, user, name }: Run): Promise<void> {
  for (const content of name?.states ?? []) {
    const output = `/tmp/${sim.steps.length}`
    await user.cairn(`get ${content.root} --output ${output}`)
    assert.ok(
      isVersionOf({ label: NAME, content }, user.readFiles(output)),
      `${content.root} has other files`
    )
  }
}

export async function isAllFreed(run: Run): Promise<boolean> {
  await collect(run)
  const census = takeCensus(run.sim.hosts)
  return [...run.written].every((key) => census.storesWith(key).length === 0)
}

/** @param program by default the shipped one @throws SimulationFailure */
export function playEverydayUse(seed: number, program?: Program): Promise<void> {
  const scenario = async (sim: Simulation): Promise<void> => {
    const run = await startRun(sim, seed)
    const updates = Array<NameEvent>(LAST_UPDATES).fill({ type: 'update' })
    for (const event of [...drawNameEvents(CREATIONS, run.random), ...updates]) {
      await playEvent(run, event)
      await collect(run)
      await checkRetained(run)
      await run.user.cairn('fsck')
    }
    await untilHealthy(sim, run.user)
    await playEvent(run, { type: 'remove' })
    // The days of a backup's last lock count from the owner's next scan.
    await sim.sleep(2 * SCAN_MS)
    await outlastLifetimes(run)
    await sim.until('all blocks of the name are freed', () => isAllFreed(run), MINUTE)
  }
  return simulate(seed, scenario, program)
}
