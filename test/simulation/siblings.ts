// limit: 300 s
// beside others
/** Several machines of one person, in a network of friends. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Host } from './scenario/host.ts'
import {
  formFriendsNetwork,
  join,
  randomFiles,
  untilConnected,
  untilHealthy,
  untilOffline,
  verdictOf
} from './scenario/network.ts'
import { HOUR, MINUTE, SECOND, type Simulation, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)
const SPACE = '--capacity 64MiB'
const WITH_S3 = `${SPACE} --s3`
/** The wait between two rounds doubles this often from a second to an hour. */
const DOUBLINGS = 12
/** Each name has three voters among four nodes, so a machine rarely votes on all that its sibling has. */
const NAMES_EACH = 6

const phraseOf = async (host: Host): Promise<string> => (await host.cairn('key phrase')).stdout

async function formFriends(sim: Simulation, hosts: readonly Host[], flags = SPACE): Promise<void> {
  await formFriendsNetwork(
    sim,
    hosts.map((host) => [host, flags])
  )
}

/** The desk has run for so long that its rounds of renewal are an hour apart. */
async function withIdleDesk(sim: Simulation) {
  const [server, bob, desk] = [sim.host('server'), sim.host('bob'), sim.host('desk')]
  await formFriends(sim, [server, bob, desk], WITH_S3)
  const phrase = await phraseOf(desk)
  await addS3Key(desk)
  for (let round = 0; round < DOUBLINGS; round++) {
    sim.jump(HOUR)
    await sim.sleep(3 * SECOND)
  }
  await untilConnected(sim, [server, bob, desk])
  /** Adds a machine with the desk's phrase, which creates a bucket. */
  const addMachine = async (name: string): Promise<Host> => {
    const host = sim.host(name)
    await join(host, server, WITH_S3)
    await untilConnected(sim, [server, bob, host])
    await host.cairn('key recover', { stdin: phrase })
    await addS3Key(host)
    await host.s3('PUT', `/${name}`)
    await host.s3('PUT', `/${name}/first`, { body: name })
    return host
  }
  return { server, desk, addMachine }
}

async function addS3Key(host: Host): Promise<void> {
  host.s3Key = JSON.parse((await host.cairn('s3 keys add --json')).stdout)
}

test('a running machine uses the bucket of a new sibling, also of one that it has never met', () =>
  simulate(SEED, async (sim) => {
    const { server, desk, addMachine } = await withIdleDesk(sim)
    desk.setLine({ isCut: true })
    await untilOffline(sim, server, [desk])
    const office = await addMachine('office')
    await office.shutDown()
    desk.setLine({ isCut: false })
    const isFound = async () => (await desk.s3('GET', '/office/first', { status: 'any' })).status === 200
    await sim.until('the desk finds the bucket', isFound, MINUTE)

    await office.start('start')
    await untilConnected(sim, sim.hosts)
    const travel = await addMachine('travel')
    await desk.s3('GET', '/travel/first')
    await desk.s3('PUT', '/travel/second', { body: 'desk' })
    await travel.s3('GET', '/travel/second')
  }))

test('two machines have all names of each other while they reach no other node', () =>
  simulate(SEED, async (sim) => {
    const [desk, travel] = [sim.host('desk'), sim.host('travel')]
    const hosts = [sim.host('server'), sim.host('bob'), desk, travel]
    await formFriends(sim, hosts)
    const phrase = await phraseOf(desk)
    const names: string[] = []
    const createNames = async (host: Host): Promise<void> => {
      host.writeFiles('/note', randomFiles(sim, 'note', 1, 100))
      for (let i = 0; i < NAMES_EACH; i++) {
        names.push(`${host.name}${i}`)
        await host.cairn(`put /note --name ${host.name}${i} --no-encrypt`)
      }
    }
    await createNames(desk)
    await travel.cairn('key recover', { stdin: phrase })
    await createNames(travel)
    await sim.sleep(SECOND)

    for (const host of hosts) await host.shutDown()
    for (const host of [desk, travel]) {
      await host.start('start')
      const { refs } = await host.api<{ refs: { name: string }[] }>('/v1/refs')
      assert.equal(
        names.filter((name) => !refs.some((ref) => ref.name === name)),
        []
      )
      await host.shutDown()
    }
  }))

test('a replacement that was healthy reports the losses of the names that key recover brings', () =>
  simulate(SEED, async (sim) => {
    const [server, bob, ann, laptop] = [
      sim.host('server'),
      sim.host('bob'),
      sim.host('ann'),
      sim.host('laptop')
    ]
    await formFriends(sim, [server, bob, ann])
    const phrase = await phraseOf(ann)
    // With one copy of each of so many blocks, some are only on ann.
    ann.writeFiles('/docs', randomFiles(sim, 'letter', 40, 100))
    await ann.cairn('put /docs --name docs --replicas 1 --no-encrypt')
    ann.replaceDisk()
    await join(laptop, server, SPACE)
    await untilConnected(sim, [server, bob, laptop])
    await untilOffline(sim, laptop, [ann])
    await untilHealthy(sim, laptop)

    await laptop.cairn('key recover', { stdin: phrase, exit: 1 })
    await sim.until('the loss is reported', async () => {
      const verdict = await verdictOf(laptop)
      assert.is.not(verdict, 'healthy')
      return verdict === 'lost'
    })
    await laptop.cairn('recover', { exit: 7, prints: /data is lost/ })
  }))

test("status reports a name that two machines have created, and the losses of a signing key's name", () =>
  simulate(SEED, async (sim) => {
    const [server, bob, ann] = [sim.host('server'), sim.host('bob'), sim.host('ann')]
    const laptop = sim.host('laptop')
    await formFriends(sim, [server, bob, ann, laptop])
    for (const host of [ann, laptop]) {
      host.writeFiles('/note', randomFiles(sim, 'note', 1, 100))
      await host.cairn('put /note --name notes --no-encrypt')
    }
    await laptop.cairn('key recover', { stdin: await phraseOf(ann) })
    await sim.until('the two names are reported', async () => (await verdictOf(laptop)) === 'at-risk')
    await laptop.cairn('status', { exit: 'any', prints: /cairn rm NAME.*cairn ref set NEW_NAME notes/s })
    await laptop.cairn('ref set laptop-notes notes')
    await laptop.cairn('rm notes --permanent')
    for (const host of [ann, laptop]) await untilHealthy(sim, host)
    await laptop.cairn('get notes --output /theirs')
    assert.equal(laptop.readFiles('/theirs'), ann.readFiles('/note'))
    await ann.cairn('get laptop-notes --output /theirs')
    assert.equal(ann.readFiles('/theirs'), laptop.readFiles('/note'))

    await ann.cairn('key new mine')
    ann.writeFiles('/docs', randomFiles(sim, 'letter', 40, 100))
    await ann.cairn('--key mine put /docs --name docs --replicas 1 --no-encrypt')
    ann.replaceDisk()
    await untilOffline(sim, laptop, [ann])
    await untilHealthy(sim, laptop)
    await laptop.cairn('key new mine')
    await sim.until('the loss is reported', async () => {
      const verdict = await verdictOf(laptop)
      assert.is.not(verdict, 'healthy')
      return verdict === 'lost'
    })
    await laptop.cairn('--key mine rm docs --permanent')
    await untilHealthy(sim, laptop)
  }))

test.run()
