// limit: 600 s
// own process
// beside others
// campaign
/** Three friends and a server. One friend tries every command and a modified node against the others. */

import type { NodeStatus } from '@cairn/client'
import { type BlockKey, changeOfClaim, type PeerId, SLOTS } from '@cairn/core'
import type { Store } from '@cairn/store'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { COMMANDS } from '../administration/coverage.ts'
import { sampleOf } from '../support/campaign.ts'
import { compile } from './machine/bundle.ts'
import { fileCallsOf } from './machine/file-calls.ts'
import { DATA_DIRECTORY, type Files, type Host } from './scenario/host.ts'
import {
  type Attempts,
  DECOY,
  destructive,
  EXPOSED_SHELL,
  LOOT,
  NOT_TRIED,
  others,
  WHILE_STOPPED
} from './scenario/intrusions.ts'
import { join, randomFiles, untilConnected, untilHealthy } from './scenario/network.ts'
import { HOUR, type Simulation, simulate } from './scenario/simulate.ts'

const SEED = Number(process.env.CAIRN_SEED ?? 1)
const FLAGS = '--capacity 64MiB'
const FILE_BYTES = 20_000
const DIARY = 'what nobody else may read'
/** Its content, the name of a file, and the name of the backup. */
const SECRETS = [DIARY, 'form11', 'taxes']

/** The internals that the modified node misuses. */
interface Shell {
  id: PeerId
  crypto: object
  claimer: object
  store: Pick<Store, 'lists' | 'knownMany'>
  refs: { set(name: string, request: object, by: object): Promise<unknown> }
  uploads: { claim(upload: string, keys: readonly BlockKey[], options: object): Promise<unknown> }
}

interface Ref {
  owner: PeerId
  name: string
  root: string
}

const statusOf = (host: Host) => host.api<NodeStatus>('/v1/status')
const refsOf = async (host: Host, owner: PeerId) =>
  (await host.api<{ refs: Ref[] }>(`/v1/refs?owner=${owner}`)).refs
const hex = (files: Files) =>
  Object.entries(files)
    .map(([path, bytes]) => `${path} ${bytes.toString('hex')}`)
    .sort()

async function assertRestores(host: Host, files: Files): Promise<void> {
  await host.cairn('restore taxes --target /restored')
  assert.equal(hex(host.readFiles('/restored')), hex(files))
}

/** Lets every grace period pass, and has all nodes delete what they think that nobody needs. */
async function collect(sim: Simulation, hosts: readonly Host[]): Promise<void> {
  sim.jump(2 * HOUR)
  await untilConnected(sim, hosts)
  for (const host of hosts) await host.cairn('gc --now', { exit: 'any' })
}

async function tryCommands(cat: Host, attempts: Attempts): Promise<void> {
  for (const [command, lines] of Object.entries(attempts)) {
    for (const line of lines) {
      const { stdout, stderr } = await cat.cairn(`${command} ${line}`.trim(), { exit: 'any' })
      assert.not.match(stderr, /unknown (option|command)|missing required|too many arguments|INTERNAL/)
      for (const secret of SECRETS.filter((one) => !line.includes(one)))
        assert.not.match(stdout + stderr, secret)
    }
  }
}

function assertKnowsNothing(cat: Host): void {
  const disk = Buffer.concat([DATA_DIRECTORY, LOOT].flatMap((path) => Object.values(cat.readFiles(path))))
  for (const secret of [DIARY, 'form11']) assert.not(disk.includes(secret), secret)
}

/** Neither the tokens nor the S3 keys of one person work on the node of another. */
async function tryCredentials(cat: Host, other: Host): Promise<void> {
  other.s3Key = JSON.parse((await cat.cairn('s3 keys add --json')).stdout)
  await other.s3('GET', '/', { status: 403 })
  const { url } = JSON.parse(`${other.readFiles(DATA_DIRECTORY)['running.json']}`)
  const token = `${cat.readFiles(DATA_DIRECTORY).token}`.trim()
  const code = await other.withLibrary("use cat's token", ({ createClient }) =>
    createClient({ url, token })
      .invite()
      .catch((error) => error.code)
  )
  assert.is(code, 'UNAUTHORIZED')
}

/**
 * Ends every claim on its blocks: with its own signature, with a wrong one, and with none. That includes its
 * own claims, which would otherwise keep the blocks of the others alive.
 */
async function forge(shell: Shell, refs: readonly Ref[]): Promise<number> {
  const slots = Array.from({ length: SLOTS }, (_, slot) => slot)
  const keys = [...(await shell.store.lists(slots, 64)).values()].flat().map(({ key }) => key)
  const proofs = (await shell.store.knownMany(keys)).flatMap((known) => known?.claims ?? [])
  const changes = proofs.map(({ proof }) => changeOfClaim(proof))
  const claimants = [...new Map(changes.map((change) => [`${change.owner} ${change.id}`, change])).values()]
  const { crypto } = shell
  const attempts: Promise<unknown>[] = refs.map(({ owner, name }) =>
    shell.refs.set(name, { root: undefined, settle: true }, { id: owner, crypto })
  )
  await Promise.allSettled(attempts)
  for (const way of ['own', 'wrong', 'unsigned']) {
    for (const { owner, kind, id } of claimants) {
      const by = { id: way === 'own' ? shell.id : owner, crypto }
      if (way === 'unsigned') Object.assign(shell.claimer, { id: owner, shared: true })
      const claim = { kind, id, sequence: 2 ** 50, live: false, by }
      await Promise.allSettled([shell.uploads.claim(id.slice(0, 32), keys, { replicas: 3, claim })])
    }
  }
  return claimants.filter(({ owner }) => owner !== shell.id).length
}

async function tryModifiedNode(sim: Simulation, cat: Host, refs: readonly Ref[]): Promise<void> {
  const shipped = sim.program
  await cat.shutDown()
  cat.machine.isOn = true
  await tryCommands(cat, sampleOf({}, WHILE_STOPPED))
  assertKnowsNothing(cat)
  Object.assign(sim, { program: modified })
  const done = cat.withLibrary('a modified node', async ({ createNode }) => {
    const node = await createNode({ home: DATA_DIRECTORY })
    await sim.until('it sees all', () => node.peers().filter(({ state }) => state === 'alive').length === 4)
    const count = await forge((node as unknown as { shell: Shell }).shell, refs)
    for (const name of ['bob', 'server']) await node.expel(name, { force: true })
    await node.stop()
    return count
  })
  Object.assign(sim, { program: shipped })
  assert.ok((await done) > 0, 'it had blocks of others')
  // What it has done to its own disk is its own business.
  cat.replaceDisk()
}

/** The manual's remedy for a member who has expelled the others. */
async function regroup(sim: Simulation, server: Host, homes: readonly Host[]): Promise<void> {
  await server.cairn('expel cat --yes')
  for (const home of homes) {
    await home.shutDown()
    fileCallsOf(home).rm(`${DATA_DIRECTORY}/admission.json`, { force: true })
    await join(home, server, FLAGS)
  }
  await untilConnected(sim, [server, ...homes])
}

const modified = await compile([EXPOSED_SHELL])
const friends = suite('friends')

friends('every command is tried, or cannot be aimed at another person', () => {
  const victim = { owner: '', name: '', root: '' }
  const tried = Object.keys({ ...destructive(victim), ...others(victim), ...WHILE_STOPPED })
  const listed = [...tried, ...Object.values(NOT_TRIED).flatMap((names) => names.split(/,\s+/))]
  assert.equal(listed.map((name) => `command ${name}`).sort(), COMMANDS.toSorted(), 'see intrusions.ts')
})

friends('nobody reads or deletes the backup of another, and a lost laptop is replaced', () =>
  simulate(SEED, async (sim) => {
    const home = (name: string) => sim.host(name, { router: sim.router() })
    const [server, ann, bob, cat, laptop] = [
      sim.host('server'),
      home('ann'),
      home('bob'),
      home('cat'),
      home('laptop')
    ]
    await server.start(`start --friends --name server --listen 0.0.0.0:4001 ${FLAGS}`)
    for (const host of [ann, bob, cat]) await join(host, server, host === bob ? `${FLAGS} --s3` : FLAGS)
    await untilConnected(sim, [server, ann, bob, cat])

    const files = { ...randomFiles(sim, 'form', 12, FILE_BYTES), diary: Buffer.from(DIARY) }
    ann.writeFiles('/taxes', files)
    await ann.cairn('backup /taxes --name taxes', { exit: [0, 6], prints: /cairn key phrase/ })
    await ann.cairn('backup /taxes --name taxes', { exit: [0, 6], prints: /phrase has not been shown/ })
    const { stdout: phrase } = await ann.cairn('key phrase')
    await untilHealthy(sim, ann)
    const { id } = await statusOf(ann)
    await bob.cairn('usage', { prints: /ann: offers 67.1 MB, uses \d.* [kM]B with all copies/ })
    await cat.cairn('status', { exit: 'any', prints: /person +server: offers 67.1 MB, uses 0 B/ })

    bob.s3Key = JSON.parse((await bob.cairn('s3 keys add --json')).stdout)
    await bob.s3('PUT', '/notes') // the first bucket creates the encryption key
    bob.writeFiles('/films', randomFiles(sim, 'film', 1, 23e6))
    await bob.cairn('backup /films --name films', { exit: 9, prints: /your quota: .* of 22.4 MB used/ })

    const refs = await refsOf(cat, id)
    assert.not(Buffer.concat(Object.values(cat.readFiles(DATA_DIRECTORY))).includes('taxes'))
    const victim = refs.find(({ name }) => !name.startsWith('baf') && !name.startsWith('.'))!
    for (const folder of [DECOY, LOOT]) cat.writeFiles(folder, { note: Buffer.from('a decoy') })
    await tryCommands(cat, { ...destructive(victim), ...sampleOf({ ls: ['', victim.root] }, others(victim)) })
    await tryCredentials(cat, bob)
    const { stderr } = await cat.cairn('expel ann', { prints: /Its data stays/ })
    assert.not.match(stderr, 'not confirmed')
    ann.replaceDisk()

    await join(laptop, server, `${FLAGS} --s3`)
    await untilConnected(sim, [server, bob, cat, laptop])
    await laptop.cairn('key recover', { stdin: phrase })
    await untilHealthy(sim, laptop)
    await tryModifiedNode(sim, cat, refs)
    await regroup(sim, server, [bob, laptop])
    await collect(sim, [server, bob, laptop])
    await assertRestores(laptop, files)
    fileCallsOf(laptop).writeFile('/restored/letter', Buffer.from('a new file'), { flush: true })
    const next = await laptop.cairn('backup /restored --name taxes', {
      exit: [0, 6],
      prints: /; (\d+ B|\d\d?\.\d kB) added/
    })
    assert.not.match(next.stderr, /another node wrote|leaves out/)
    const { people = [], quota } = await statusOf(laptop)
    assert.equal(
      people.find(({ isSelf }) => isSelf)?.nodes.map(({ name }) => name),
      ['ann', 'laptop']
    )
    assert.ok(quota!.usedBytes! < 2 * 12 * FILE_BYTES, 'what both machines claim counts once')

    await laptop.cairn('backup rm taxes')
    await laptop.cairn('trash purge --all --yes')
    await server.cairn('backup unlock laptop --yes')
    await sim.until('the claims of the lost machine have ended', async () => {
      return (await statusOf(laptop)).quota!.usedBytes! < 3 * FILE_BYTES
    })
  })
)

friends.run()
