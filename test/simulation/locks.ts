// limit: 600 s
// beside others
/**
 * Locked states among friends: a thief who modifies a stolen node, wrong clocks, lost and sleeping holders.
 */

import type { NodeStatus } from '@cairn/client'
import { type BlockKey, changeOfClaim, type PeerId, SLOTS } from '@cairn/core'
import type { Store } from '@cairn/store'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { compile } from './machine/bundle.ts'
import { takeCensus } from './oracle/census.ts'
import { locksOf } from './random/locks.ts'
import { listTrash } from './random/trash.ts'
import { DATA_DIRECTORY, type Files, type Host } from './scenario/host.ts'
import { EXPOSED_SHELL } from './scenario/intrusions.ts'
import {
  formFriendsNetwork,
  formNetwork,
  join,
  randomFiles,
  untilConnected,
  untilHealthy,
  untilOffline
} from './scenario/network.ts'
import { DAY, HOUR, SECOND, type Simulation, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)
const FLAGS = '--capacity 64MiB'
const FILES = 8
const FILE_BYTES = 20_000
const SAVED = [0, 6]

/** The internals that the modified node misuses. */
interface Shell {
  id: PeerId
  crypto: object
  store: Pick<Store, 'lists' | 'knownMany'>
  uploads: { claim(upload: string, keys: readonly BlockKey[], options: object): Promise<unknown> }
}

const modified = await compile([EXPOSED_SHELL])
const locks = suite('locks')

const statusOf = (host: Host) => host.api<NodeStatus>('/v1/status')
const storedBytes = async (host: Host) => (await statusOf(host)).usage.bytes
const statesOf = async (host: Host) =>
  (await host.cairn('backup ls docs --json', { exit: [0, 4] })).stdout.split('\n').filter(Boolean)
const hex = (files: Files) =>
  Object.entries(files)
    .map(([path, bytes]) => `${path} ${bytes.toString('hex')}`)
    .sort()

async function backUp(sim: Simulation, host: Host, flags = ''): Promise<Files> {
  const files = randomFiles(sim, 'letter', FILES, FILE_BYTES)
  host.writeFiles('/docs', files)
  await host.cairn(`backup /docs --name docs ${flags}`.trim(), { exit: SAVED })
  return files
}

async function untilLocked(sim: Simulation, hosts: readonly Host[], count: number): Promise<void> {
  for (const host of hosts)
    await sim.until(`${host.name} knows ${count} locks`, async () => (await locksOf(host)).length === count)
}

async function passTime(sim: Simulation, hosts: readonly Host[], ms: number): Promise<void> {
  sim.jump(ms)
  await untilConnected(sim, hosts)
}

async function collect(hosts: readonly Host[]): Promise<void> {
  for (const host of [...hosts, ...hosts]) await host.cairn('gc --now', { exit: 'any' })
}

async function assertRestores(host: Host, files: Files): Promise<void> {
  host.writeFiles('/restored', {})
  await host.cairn('restore docs --target /restored')
  assert.equal(hex(host.readFiles('/restored')), hex(files))
}

/** Replaces each claim on the laptop's blocks, at a sequence that no honest node will ever reach. */
async function forgeClaims(sim: Simulation, laptop: Host, terms: { live: boolean; sequence: number }) {
  const shipped = sim.program
  await laptop.shutDown()
  laptop.machine.isOn = true
  Object.assign(sim, { program: modified })
  const done = laptop.withLibrary('a modified node', async ({ createNode }) => {
    const node = await createNode({ home: DATA_DIRECTORY })
    const { shell } = node as unknown as { shell: Shell }
    await sim.until('it sees all', () => node.peers().every(({ state }) => state === 'alive'))
    const slots = Array.from({ length: SLOTS }, (_, slot) => slot)
    const keys = [...(await shell.store.lists(slots, 64)).values()].flat().map(({ key }) => key)
    const claims = (await shell.store.knownMany(keys)).flatMap((known) => known?.claims ?? [])
    const changes = new Map(claims.map(({ claimant, proof }) => [claimant, changeOfClaim(proof)]))
    for (const { kind, id } of changes.values()) {
      const claim = { kind, id, ...terms, by: shell }
      await shell.uploads.claim(id.slice(0, 32), keys, { replicas: terms.live ? 1 : 3, claim })
    }
    await sim.sleep(30_000) // anti-entropy takes the claims to all holders
    await node.stop()
  })
  Object.assign(sim, { program: shipped })
  await done
  await laptop.start('start')
}

async function formThreeFriends(sim: Simulation, laptopFlags = FLAGS) {
  const [server, bob, laptop] = [sim.host('server'), sim.host('bob'), sim.host('laptop')]
  await formFriendsNetwork(sim, [
    [server, FLAGS],
    [bob, FLAGS],
    [laptop, laptopFlags]
  ])
  return { server, bob, laptop, all: [server, bob, laptop] }
}

locks('the last daily state outlives all that a thief does, and its space returns after 14 days', () =>
  simulate(SEED, async (sim) => {
    const { server, bob, laptop, all } = await formThreeFriends(sim)
    await backUp(sim, laptop)
    await untilLocked(sim, all, 1)
    await passTime(sim, all, 20 * DAY)
    const files = await backUp(sim, laptop)
    const { stdout: phrase } = await laptop.cairn('key phrase')
    await untilLocked(sim, all, 2)
    await untilHealthy(sim, laptop)
    await passTime(sim, all, 15 * DAY) // the newest lock does not age
    await untilLocked(sim, all, 1)

    // With one copy, the laptop and its accomplice become the only holders of some blocks.
    const accomplice = sim.host('accomplice')
    await join(accomplice, laptop, '--capacity 1GiB')
    await untilConnected(sim, [...all, accomplice])
    await forgeClaims(sim, laptop, { live: true, sequence: 2 ** 40 })
    await collect([server, bob])
    await laptop.cairn('backup unlock laptop --yes', { exit: 8, prints: /cannot lift your own locks/ })
    await laptop.cairn('backup rm docs --permanent', { prints: /still have 1 removed state of docs/ })
    await forgeClaims(sim, laptop, { live: false, sequence: 2 ** 50 })
    await accomplice.cairn('backup unlock laptop --yes', { exit: 1, prints: /locks still hold on .*server/ })
    for (const thief of [laptop, accomplice]) {
      await server.cairn(`expel ${thief.name} --yes`)
      thief.replaceDisk()
    }
    await passTime(sim, [server, bob], 13 * DAY)
    await bob.shutDown()
    await bob.start('start')
    await untilConnected(sim, [server, bob])
    await collect([server, bob])
    await server.cairn('gc --now', { prints: /locked backup of laptop/ })

    const replacement = sim.host('replacement')
    await join(replacement, server, FLAGS)
    const rest = [server, bob, replacement]
    await untilConnected(sim, rest)
    await replacement.cairn('key recover', { stdin: phrase, exit: 'any' })
    await replacement.cairn('backup ls', { prints: /cairn trash restore docs/ })
    await sim.until(
      'the new machine has claimed the state again',
      async () => (await storedBytes(replacement)) > FILES * FILE_BYTES
    )
    await replacement.cairn('trash restore docs', { prints: /restored: docs@/ })
    await assertRestores(replacement, files)

    await passTime(sim, rest, 2 * DAY)
    await collect(rest)
    await assertRestores(replacement, files)
    await replacement.cairn('backup rm docs --permanent')
    await sim.sleep(5_000)
    await passTime(sim, rest, 14 * DAY + HOUR)
    await untilLocked(sim, rest, 0)
    await sim.until('the blocks are freed', async () => {
      await collect(rest)
      return (await storedBytes(server)) + (await storedBytes(bob)) < FILE_BYTES
    })
  })
)

locks('retention keeps one state a day, and a friend lifts the locks that fill a quota', () =>
  simulate(SEED, async (sim) => {
    const { bob, laptop, all } = await formThreeFriends(sim, '--capacity 33MiB')
    const fill = (flags = '', exit = SAVED) => {
      laptop.writeFiles('/docs', randomFiles(sim, 'film', 1, 3.3e6))
      return laptop.cairn(`backup /docs --name docs ${flags}`.trim(), { exit })
    }
    await fill('--keep-last 1')
    await untilLocked(sim, all, 1)
    await fill()
    assert.match((await fill()).stderr, /Keeping 1 expired state that friends have locked/)
    await laptop.cairn('backup ls docs', { prints: /Locked against theft: 1 state/ })
    assert.is((await statesOf(laptop)).length, 2, 'the second state was not locked')
    await passTime(sim, all, DAY)
    await untilLocked(sim, all, 2)
    await fill()
    await passTime(sim, all, DAY)
    assert.match(
      (await fill('', [9])).stderr,
      /ask a friend to run on their machine: cairn backup unlock laptop/
    )

    await bob.cairn('backup unlock laptop', { exit: 2, prints: /not a thief/ })
    await bob.cairn('backup unlock laptop --yes', { prints: /unlocked \d states of laptop/ })
    await fill()
    await untilLocked(sim, all, 1)
  })
)

locks('a removed backup is in the trash, and replaced keys leave a thief no right over new backups', () =>
  simulate(SEED, async (sim) => {
    const { server, bob, laptop, all } = await formThreeFriends(sim)
    const old = await backUp(sim, laptop)
    const { stdout: phrase } = await laptop.cairn('key phrase')
    const desktop = sim.host('desktop')
    await join(desktop, server, FLAGS)
    await untilConnected(sim, [...all, desktop])
    await desktop.cairn('key recover', { stdin: phrase })
    await laptop.cairn('backup rm docs', { prints: /stays in the trash/ })
    await desktop.cairn('trash restore docs')
    await assertRestores(desktop, old)

    const { id: formerId } = await statusOf(desktop)
    await desktop.cairn('expel laptop --yes')
    await desktop.shutDown()
    desktop.machine.isOn = true
    await desktop.cairn('key replace - --yes', { stdin: phrase, exit: 2, prints: /nothing was changed/ })
    const { stdout: newPhrase } = await desktop.cairn('key replace --yes')
    assert.is.not(newPhrase, phrase)
    await desktop.start('start')
    const rest = [server, bob, desktop]
    await sim.until('the former identity is expelled', async () => {
      const { stdout } = await server.cairn('peers --json')
      return !stdout.split('\n').some((line) => line.includes(formerId) && !line.includes('"left"'))
    })
    await untilConnected(sim, rest)
    const files = await backUp(sim, desktop)

    // The thief gets another invite, and has the former keys of both machines.
    await laptop.shutDown()
    await join(laptop, server, FLAGS)
    await untilConnected(sim, [...rest, laptop])
    await laptop.cairn('key renew', { exit: 'any' })
    const { id } = await statusOf(desktop)
    const { refs } = await laptop.api<{ refs: { name: string; root: string }[] }>(`/v1/refs?owner=${id}`)
    assert.ok(refs.length > 0)
    for (const { name, root } of refs) {
      for (const target of [name, `${id}/${name}`, root])
        assert.is.not((await laptop.cairn(`rm ${target} --force --permanent`, { exit: 'any' })).exit, 0)
    }
    assert.is((await statesOf(desktop)).length, 1)
    await assertRestores(desktop, files)
    await assertRestores(laptop, old)

    // The trash expires although the machine was off on that day.
    await desktop.cairn('backup rm docs')
    await passTime(sim, rest, 17 * DAY)
    await sim.until('the trash is empty', async () => (await listTrash(desktop)).length === 0)
  })
)

locks('no single clock ends a lock, and the time that all machines were off does', () =>
  simulate(SEED, async (sim) => {
    const { server, bob, laptop, all } = await formThreeFriends(sim)
    const restart = async (host: Host) => {
      await host.shutDown()
      await host.start('start')
      await untilConnected(sim, all)
    }
    const files = await backUp(sim, laptop)
    await untilLocked(sim, all, 1)
    await laptop.cairn('backup rm docs --permanent')
    await sim.until('the lock has an end', async () => (await locksOf(server))[0]?.endsMs !== undefined)
    const errors = [
      [bob, [5, 10, 15]],
      [laptop, [3_650, 30]],
      [server, [-30]]
    ] as const
    for (const [host, days] of errors) {
      for (const ahead of days) {
        host.setClock(ahead * DAY)
        await locksOf(host)
      }
      await restart(host)
      await collect(all)
      host.setClock(0)
      await restart(host)
    }
    for (const host of all) assert.is((await locksOf(host)).length, 1, host.name)
    await assertRestores(laptop, files)

    for (const host of all) await host.shutDown()
    sim.jump(14 * DAY + HOUR)
    for (const host of all) await host.start('start')
    await untilLocked(sim, all, 0)
    await sim.until('the blocks are freed', async () => {
      await collect(all)
      return (await storedBytes(server)) + (await storedBytes(bob)) < FILE_BYTES
    })
  })
)

locks('a purged, locked state that has lost its last copy is LOST until its lock is lifted', () =>
  simulate(SEED, async (sim) => {
    const { server, bob, laptop } = await formThreeFriends(sim)
    const carol = sim.host('carol')
    await join(carol, server, FLAGS)
    const all = [server, bob, carol, laptop]
    await untilConnected(sim, all)
    await backUp(sim, laptop, '--replicas 2')
    const { root } = JSON.parse((await statesOf(laptop))[0]!)
    await untilLocked(sim, all, 1)
    await laptop.cairn('backup rm docs --permanent')
    await untilHealthy(sim, laptop)

    const census = takeCensus(sim.hosts)
    const holders = census.blocksOf({ files: {}, root }).map(census.storesWith)
    const names = holders.find((some) => some.length === 2 && !some.includes('laptop'))!
    const lost = all.filter(({ name }) => names.includes(name))
    const friend = all.find((host) => !lost.includes(host))!
    for (const host of lost) host.replaceDisk()
    await untilOffline(sim, friend, lost)
    for (const { name } of lost) await friend.cairn(`expel ${name} --yes`)
    await sim.until('the loss is reported', async () => (await statusOf(laptop)).verdict === 'lost')
    assert.match((await statusOf(laptop)).reason, `the removed, locked state ${root}`)
    await friend.cairn('backup unlock laptop --yes')
    await sim.until('the report ends', async () => (await statusOf(laptop)).verdict !== 'lost')
  })
)

locks('a purged, locked state is counted, repaired, and restored once a holder wakes', () =>
  simulate(SEED, async (sim) => {
    const { server, bob, laptop, all } = await formThreeFriends(sim)
    const files = await backUp(sim, laptop)
    const { name: title, root } = JSON.parse((await statesOf(laptop))[0]!)
    const copies = () => {
      const census = takeCensus(sim.hosts)
      return Math.min(...census.blocksOf({ files: {}, root }).map((key) => census.storesWith(key).length))
    }
    await untilLocked(sim, all, 1)
    await laptop.cairn('backup rm docs')
    await laptop.cairn('trash purge docs', { prints: /cairn backup unlock laptop/ })
    await laptop.cairn('backup ls docs', { prints: new RegExp(`${title} .* REMOVED`) })
    await sim.sleep(30 * SECOND)
    await collect(all)

    bob.replaceDisk()
    await untilOffline(sim, server, [bob])
    await server.cairn('expel bob --yes')
    const { verdict, repairing } = await statusOf(server)
    assert.ok(
      verdict !== 'healthy' && repairing.bytes > FILES * FILE_BYTES,
      `${verdict}, ${repairing.bytes} B`
    )
    const [carol, reader] = [sim.host('carol'), sim.host('reader')]
    await join(carol, server, FLAGS)
    await sim.until('the state has three copies again', () => copies() === 3)

    const { stdout: phrase } = await laptop.cairn('key phrase')
    await join(reader, server, '--capacity 0')
    await untilConnected(sim, [server, carol, laptop, reader])
    await reader.cairn('key recover', { stdin: phrase })
    await untilLocked(sim, [reader], 1)
    for (const host of [server, carol, laptop]) await host.shutDown()
    await untilOffline(sim, reader, [server, carol, laptop])
    const restored = reader.cairn(`restore ${title} --target /restored --wait`)
    await sim.sleep(30 * SECOND)
    await server.start('start')
    await restored
    assert.equal(hex(reader.readFiles('/restored')), hex(files))

    for (const host of [carol, laptop]) await host.start('start')
    await untilConnected(sim, [server, carol, laptop, reader])
    await laptop.cairn('trash restore docs', { prints: /restored: docs@/ })
    await laptop.cairn('backup rm docs --permanent')
    await reader.shutDown()

    // An owner who leaves ends the claims first, and the lock alone retains the blocks.
    await laptop.cairn('leave --force', { exit: 6 })
    await collect([server, carol])
    assert.ok((await storedBytes(server)) > FILES * FILE_BYTES)
    await server.cairn('backup unlock laptop --yes')
    await sim.until(
      'the blocks are freed',
      async () => {
        await collect([server, carol])
        return (await storedBytes(server)) < FILE_BYTES
      },
      90 * SECOND
    )
  })
)

locks('a clock that runs ahead expires no daily state, and confirms no time by itself', () =>
  simulate(SEED, async (sim) => {
    const [laptop, server] = [sim.host('laptop'), sim.host('server')]
    await formNetwork(sim, [
      [laptop, FLAGS],
      [server, FLAGS]
    ])
    const backUpAhead = async (days: number): Promise<string> => {
      laptop.setClock(days * DAY)
      laptop.writeFiles('/docs', randomFiles(sim, 'letter', 1, 100))
      return (await laptop.cairn('backup /docs --name docs --keep-daily 1', { exit: 'any' })).stderr
    }
    await backUpAhead(0)
    assert.match(await backUpAhead(2), /no old states were removed: this machine's clock is 2 d ahead/)
    await server.shutDown()
    await untilOffline(sim, laptop, [server])
    assert.equal({ ...(await laptop.api<object>('/v1/clock/confirmed')) }, {})
    assert.is((await statesOf(laptop)).length, 2)
  })
)

locks.run()
