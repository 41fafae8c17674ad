/**
 * Soak test of a public network: twelve nodes, each with its own owner, on slow links, eight of them behind
 * NAT. The owners write while nodes, relays and routers restart, and then restore all that was acknowledged.
 * The addresses look public, but the namespaces have no route to the outside. It needs nftables and curl.
 *
 * It exits with 1 if data is lost, a node crashes or has no seat, or an owner stored nothing. Other failed
 * writes are only counted. The logs stay if anything failed.
 *
 * Run: npm run bench -- soak [--minutes 60] [--write-every SECONDS] [--fault-every SECONDS] [--seed 1]
 */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import type { NodeStatus } from '@cairn/client'
import { pick, seeded } from '@cairn/core'
import { flagsOf } from './flags.ts'
import { type Site, withSites } from './sites/emulator.ts'
import { behindNat, type Home, type Nat } from './sites/nat.ts'
import { createMember, type Member } from './soak/member.ts'
import { type Acknowledged, isRestored, WRITES } from './soak/writes.ts'

/** The servers come first, and are the relays. */
const SITES: { upMbit: number; downMbit: number; rttMs: number; loss?: number; nat?: Nat; nodes?: number }[] =
  [
    { upMbit: 50, downMbit: 50, rttMs: 20 },
    { upMbit: 20, downMbit: 100, rttMs: 60 },
    { upMbit: 10, downMbit: 50, rttMs: 120 },
    { upMbit: 5, downMbit: 20, rttMs: 200 },
    { upMbit: 10, downMbit: 50, rttMs: 40, nat: 'ordinary', nodes: 2 },
    { upMbit: 20, downMbit: 100, rttMs: 30, nat: 'ordinary' },
    { upMbit: 1, downMbit: 8, rttMs: 80, nat: 'ordinary' },
    { upMbit: 5, downMbit: 25, rttMs: 60, nat: 'random' },
    { upMbit: 2, downMbit: 16, rttMs: 100, nat: 'random', loss: 0.005 },
    { upMbit: 5, downMbit: 30, rttMs: 150, nat: 'double', loss: 0.01 },
    { upMbit: 2, downMbit: 10, rttMs: 250, nat: 'double' }
  ]
/** Below, near and above the time in which a node is declared dead. */
const OUTAGES_MS = [3_000, 20_000, 60_000]
/** The pause between the last fault and the restores. */
const SETTLE_MS = 60_000
const START_TRIES = 10

const flags = flagsOf({ minutes: 60, 'write-every': 180, 'fault-every': 120, seed: 1 })
if (!Object.values(flags).every((value) => value > 0)) throw new Error('each flag takes a number above 0')

interface Owner {
  member: Member
  home: Home | undefined
  stored: (Acknowledged & { kind: string })[]
  /** The latest outage of its node or router. */
  outage: Promise<void>
}

const counts = new Map<string, number>()
const count = (what: string, n = 1) => void counts.set(what, (counts.get(what) ?? 0) + n)
const log = (text: string) => console.error(`${new Date().toISOString().slice(11, 19)} ${text}`)
let hasFailures = false

function fail(what: string, detail: string, isFatal = true): void {
  count(what)
  log(`FAILED ${what}: ${detail}`)
  hasFailures = true
  if (isFatal) process.exitCode = 1
}

async function ownersAt(sites: readonly Site[], directory: string): Promise<Owner[]> {
  const owners: Owner[] = []
  for (const [k, site] of sites.entries()) {
    const { nat, nodes = 1 } = SITES[k] ?? {}
    const home = nat && (await behindNat(site, nat))
    for (let i = 0; i < nodes; i++) {
      const member = createMember(`${nat ?? 'server'}-${owners.length + 1}`, home ?? site, directory)
      owners.push({ member, home, stored: [], outage: Promise.resolve() })
    }
  }
  return owners
}

/** Tries again as an owner would, and counts each failure. */
async function start(member: Member, ...args: string[]): Promise<void> {
  for (let tries = 0; tries < START_TRIES; tries++) {
    if (await member.start(...args)) return
    fail('nodes: failed starts', member.name, false)
  }
  throw new Error(`${member.name} does not start: see its node.log`)
}

async function found(owners: readonly Owner[]): Promise<void> {
  let invite: string | undefined
  for (const { member } of owners) {
    await start(
      member,
      ...(invite === undefined ? ['start', '--testnet'] : ['join', invite]),
      '--capacity',
      '4GB'
    )
    invite ??= (await member.cairn<{ invite: string }>('invite')).invite
    log(`${member.name} is up`)
  }
  for (const { member } of owners) await member.cairn('key', 'phrase')
}

async function keepWriting(owner: Owner, k: number, { length }: readonly Owner[], endMs: number) {
  const everyMs = 1_000 * flags['write-every']
  const writes = Object.entries(WRITES)
  for (let n = k, pauseMs = (everyMs * k) / length; performance.now() + pauseMs < endMs; n++) {
    await wait(pauseMs)
    const { member, outage } = owner
    await outage
    const [kind, write] = writes[n % writes.length] as (typeof writes)[number]
    const startedMs = performance.now()
    const what = () =>
      `${member.name} ${kind} ${n}, ${((performance.now() - startedMs) / 1_000).toFixed(1)} s`
    try {
      const done = await write(member, n)
      owner.stored.push({ ...done, kind })
      count(`${kind}: acknowledged`)
      if (done.isShort) count(`${kind}: acknowledged, of which with too few copies`)
      log(`${what()}${done.isShort ? ', too few copies' : ''}`)
    } catch (error) {
      const cause = owner.outage === outage ? '' : ' as its own node or router restarted'
      fail(`${kind}: failed${cause}`, `${what()}: ${error}`, false)
    }
    pauseMs = Math.max(0, startedMs + everyMs - performance.now())
  }
}

/** One outage at a time. */
async function keepRestarting(owners: readonly Owner[], endMs: number): Promise<void> {
  const random = seeded(flags.seed)
  const oneOf = <T>(all: readonly T[]) => all[pick(random, all.length)] as T
  const everyMs = 1_000 * flags['fault-every']
  for (let n = 0; performance.now() + everyMs < endMs; n++) {
    await wait(everyMs)
    const kind = ['relay', 'router', 'node behind NAT'][n % 3]
    const owner = oneOf(owners.filter(({ home }) => (home === undefined) === (kind === 'relay')))
    const [downMs, signal] = [oneOf(OUTAGES_MS), oneOf(['SIGKILL', 'SIGTERM'] as const)]
    const { member } = owner
    const router = kind === 'router' ? owner.home : undefined
    log(`${member.name}: the ${kind} is down for ${downMs / 1_000} s${router ? '' : ` (${signal})`}`)
    const restartNode = async () => {
      await member.stop(signal)
      await wait(downMs)
      await start(member, 'start').catch((error) => fail('nodes: did not restart', `${error}`))
    }
    const outage = router?.restartRouter(downMs) ?? restartNode()
    for (const one of router ? owners.filter(({ home }) => home === router) : [owner]) one.outage = outage
    await outage
    count(`restarts of a ${kind}`)
  }
}

async function verify({ member, stored }: Owner): Promise<void> {
  for (const one of stored) {
    const what = `${member.name} ${one.restore.join(' ')}`
    await isRestored(member, one).then(
      (isSame) => (isSame ? count(`${one.kind}: restored`) : fail(`${one.kind}: restored wrongly`, what)),
      (error) => fail(`${one.kind}: not restored`, `${what}: ${error}`)
    )
  }
  if (stored.length === 0) fail('nodes: stored nothing', member.name)
  if (member.crashes > 0) fail('nodes: crashed', member.name)
  try {
    const { seat, usage, verdict, reason, alive } = await member.cairn<NodeStatus>('status')
    log(`${member.name} holds ${usage.blocks} blocks, sees ${alive} nodes, ${verdict}: ${reason}`)
    count(`nodes: report ${verdict}`)
    if (seat?.state === 'seated') count('nodes: have a seat')
    else fail('nodes: have no seat', `${member.name}: ${seat?.state}`)
  } catch (error) {
    fail('nodes: report a loss or nothing', `${member.name}: ${error}`)
  }
}

const directory = await mkdtemp(join(tmpdir(), 'cairn-soak-'))
log(`data and logs: ${directory}`)
const lines = SITES.map((site, k) => ({ loss: 0, queueMs: 100, address: `11.${k + 1}.0.1`, ...site }))
await withSites(lines, async (sites) => {
  const owners = await ownersAt(sites, directory)
  try {
    await found(owners)
    const endMs = performance.now() + 60_000 * flags.minutes
    await Promise.all([
      keepRestarting(owners, endMs),
      ...owners.map((one, k) => keepWriting(one, k, owners, endMs))
    ])
    await wait(Math.max(SETTLE_MS, endMs - performance.now()))
    for (const owner of owners) await verify(owner)
    count('traffic, MB', Math.round(sites.reduce((sum, site) => sum + site.sentBytes(), 0) / 1e6))
  } finally {
    await Promise.all(owners.map(({ member }) => member.stop('SIGKILL')))
  }
})
for (const kind of Object.keys(WRITES))
  for (const what of ['failed', 'not restored']) count(`${kind}: ${what}`, 0)
for (const what of [...counts.keys()].sort()) console.log(`${`${counts.get(what)}`.padStart(6)}  ${what}`)
console.log(process.exitCode === 1 ? 'FAILED' : 'All acknowledged data was restored.')
if (!hasFailures) await rm(directory, { recursive: true })
