/** Recovery of a user's names in a public network, after the node that made them is lost. */
// limit: 240 s
// beside others
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { cidOf, dagBlocks, keyOf } from '@cairn/blocks'
import { hasOnlyGroupClaims, internalRefKind, ownerOfClaim, TESTNET_RULES } from '@cairn/core'
import { serveNode } from '@cairn/gateway'
import { type CairnNode, createNode, type NodeOptions } from '@cairn/node'
import { openStore } from '@cairn/store'
import { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Exit, jsonLines } from '../../packages/cli/test/support/run.ts'
import { inProcess } from '../../packages/cli/test/support/scope.ts'
import { createSoleSeat } from '../../packages/node/test/support/sole-seat.ts'

const CAPACITY = 512 * 1024 * 1024

/** Like a node of `cairn start`, which finds the key once a command has created it. */
function secretsOf(home: string): () => Promise<Uint8Array[]> {
  const path = join(home, 'keys', 'secret')
  return async () => {
    const text = existsSync(path) ? await readFile(path, 'utf8') : ''
    return text.endsWith('\n') ? [Buffer.from(text.trim(), 'hex')] : []
  }
}

interface Machine {
  node: CairnNode
  url: string
  attempt(...args: string[]): Promise<Exit>
  /** Runs a command that must succeed. */
  cairn(...args: string[]): Promise<Exit>
  stop(): Promise<void>
}

interface World {
  /** The only node with a seat, which therefore votes on all names and holds all blocks. */
  founder: Machine
  home(name: string): string
  join(name: string, options?: Partial<NodeOptions>): Promise<Machine>
  file(name: string, text: string): Promise<string>
  /** The path of a file with the machine's recovery phrase. */
  phraseOf(machine: Machine): Promise<string>
}

async function inWorld(use: (world: World) => Promise<void>): Promise<void> {
  const folder = await mkdtemp(join(tmpdir(), 'cairn-siblings-'))
  const running = new Set<Machine>()
  const home = (name: string) => join(folder, name)
  const start = async (name: string, options: Partial<NodeOptions>): Promise<Machine> => {
    const local = { local: true, listen: ['/ip4/127.0.0.1/tcp/0'], capacity: CAPACITY }
    const create = options.create === undefined ? createNode : createSoleSeat
    const node = await create({ home: home(name), secrets: secretsOf(home(name)), ...local, ...options })
    const server = await serveNode(node, { onStop: () => {} })
    const machine: Machine = {
      node,
      url: server.url,
      attempt: (...args) => inProcess([...args, '--home', home(name), '--node', server.url], node.token),
      async cairn(...args) {
        const finished = await machine.attempt(...args)
        assert.is(finished.exit, 0, `${args.join(' ')}: ${finished.stderr}`)
        return finished
      },
      async stop() {
        if (running.delete(machine)) await server.close().finally(node.stop)
      }
    }
    running.add(machine)
    return machine
  }
  const file = async (name: string, text: string): Promise<string> => {
    await mkdir(join(folder, 'files', name, '..'), { recursive: true })
    await writeFile(join(folder, 'files', name), text)
    return join(folder, 'files', name)
  }
  try {
    const founder = await start('founder', { create: { open: true, replicas: 1, rules: TESTNET_RULES } })
    await use({
      founder,
      home,
      file,
      phraseOf: async (machine) => file('phrase', (await machine.cairn('key', 'phrase')).stdout),
      async join(name, options = {}) {
        const machine = await start(name, { join: founder.node.invite(), ...options })
        const seesFounder = () => machine.node.peers().some(({ self, seat }) => !self && seat !== undefined)
        while (!seesFounder()) await delay(20)
        return machine
      }
    })
  } finally {
    await Promise.all([...running].map((machine) => machine.stop()))
    await rm(folder, { recursive: true, force: true })
  }
}

async function namesOn({ cairn }: Machine): Promise<string[]> {
  return jsonLines((await cairn('ls', '--json')).stdout)
    .map((row) => (row as { name: string }).name)
    .sort()
}

async function blocksOf({ node }: Machine, put: Exit): Promise<CID[]> {
  const cids: CID[] = []
  for await (const { cid } of dagBlocks(CID.parse(put.stdout.trim()), (one) => node.get(one))) cids.push(cid)
  return cids
}

/**
 * Stops the founder. Returns for each list whether all, or none, of its blocks have a live claim of `owner`.
 */
async function claimedBy(world: World, owner: string, lists: readonly CID[][]): Promise<string[]> {
  await world.founder.stop()
  const store = await openStore({ directory: join(world.home('founder'), 'store'), capacity: CAPACITY })
  const isClaimed = async (cid: CID): Promise<boolean> =>
    ((await store.known(keyOf(cid)))?.claims ?? []).some(
      ({ live, proof }) => live && ownerOfClaim(proof) === owner
    )
  try {
    const found = await Promise.all(lists.map((cids) => Promise.all(cids.map(isClaimed))))
    return found.map((each) => (!each.includes(true) ? 'none' : each.includes(false) ? 'some' : 'all'))
  } finally {
    await store.close()
  }
}

const siblings = suite('siblings')

siblings('after key recover, names, pins and buckets are read, updated, removed and claimed', async () => {
  await inWorld(async (world) => {
    const { file } = world
    const lost = await world.join('lost')
    const put = async (...args: string[]) => blocksOf(lost, await lost.cairn('put', '-Q', ...args))
    await file('album/a.txt', 'a')
    const album = join(await file('album/b.txt', 'b'), '..')
    await put(album, '--name', 'album', '--no-encrypt')
    await put(await file('five', 'five'), '--name', 'five')
    await put(await file('site', 'site'), '--name', 'site', '--no-encrypt')
    const untouched = await put(await file('untouched', 'u'.repeat(1_500_000)), '--name', 'untouched')
    const removed = await put(await file('removed', 'removed'), '--name', 'removed')
    const pinned = await put(await file('kept.txt', 'kept'))
    const unpinned = await put(await file('diary.txt', 'dear diary'))
    const key = (await lost.cairn('key', 'new', 'mine')).stdout.trim()
    const keyed = await put(await file('keyed', 'keyed'), '--name', 'keyed', '--key', 'mine')
    const phrase = await world.phraseOf(lost)
    await lost.stop()

    const heir = await world.join('heir')
    const { stderr } = await heir.cairn('key', 'recover', phrase)
    assert.match(stderr, `renewed 5 names and 2 pins of ${lost.node.id}`)
    assert.match(stderr, /not renewed: 1 name and 0 pins of .*\n.*cairn key new NAME/)
    assert.match((await heir.cairn('key', 'new', 'mine')).stderr, 'renewed 1 name and 0 pins')
    assert.is((await heir.cairn('cat', 'five')).stdout, 'five')
    await heir.cairn('put', await file('five', 'six!'), '--name', 'five')
    assert.is((await heir.cairn('cat', 'five')).stdout, 'six!')
    assert.is((await heir.cairn('cat', 'five@1')).stdout, 'five', 'the history continues')
    await heir.cairn('put', await file('site', 'news'), '--name', 'site', '--no-encrypt')
    const published = await world.founder.cairn('cat', `${lost.node.id}/site`)
    assert.is(published.stdout, 'news', 'its address stays')
    await heir.cairn('rm', 'album/a.txt')
    assert.is((await heir.attempt('cat', 'album/a.txt')).exit, 4)
    await heir.cairn('trash', 'purge', 'album')
    assert.is((await heir.cairn('cat', 'album/b.txt')).stdout, 'b')
    const headers = { authorization: `Bearer ${heir.node.token}`, 'content-type': 'text/plain' }
    const added = await fetch(`${heir.url}/name/album/c.txt`, { method: 'PUT', headers, body: 'c' })
    assert.is(added.status, 200, await added.text())
    assert.is((await heir.cairn('cat', 'album/c.txt')).stdout, 'c')
    assert.equal(await world.founder.node.buckets.list(), [], 'no other node has taken the write')
    await heir.cairn('rm', 'removed', '--permanent')
    await heir.cairn('rm', 'diary.txt', '--permanent')
    assert.is((await heir.attempt('cat', 'removed')).exit, 4)
    const names = (await namesOn(heir)).filter((name) => !name.includes('@'))
    assert.equal(names, [`${key}/keyed`, 'album', 'five', 'kept.txt', 'site', 'untouched'])
    assert.equal(
      await heir.node.refs.list(heir.node.id).then((own) => own.filter((ref) => !ref.metadata.pin)),
      []
    )

    const stranger = world.founder
    const refused = await stranger.node.refs
      .set('site', { root: undefined }, lost.node.id)
      .catch((error) => error)
    assert.is(refused.code, 'FORBIDDEN')
    const claims = await claimedBy(world, heir.node.id, [untouched, pinned, keyed, removed, unpinned])
    assert.equal(claims, ['all', 'all', 'all', 'none', 'none'])
  })
})

siblings(
  'a node that is still online keeps its names, and sees what its sibling does with them',
  async () => {
    await inWorld(async (world) => {
      const first = await world.join('first')
      await first.cairn('put', await world.file('a', 'one'), '--name', 'notes')
      const put = await first.cairn('put', '-Q', await world.file('b', 'gone'), '--name', 'gone')
      const gone = await blocksOf(first, put)
      const phrase = await world.phraseOf(first)
      const recovered = await inProcess(['key', 'recover', phrase, '--home', world.home('second')])
      assert.is(recovered.exit, 0, recovered.stderr)
      let second = await world.join('second')
      assert.equal(second.node.network.siblings, [first.node.id], 'found while it joined')
      await second.stop()
      second = await world.join('second')
      assert.equal(second.node.network.siblings, [first.node.id], 'remembered')
      await second.cairn('put', await world.file('a', 'two'), '--name', 'notes')
      await first.cairn('ref', 'get', 'notes', '--latest')
      assert.is((await first.cairn('cat', 'notes')).stdout, 'two')
      await second.cairn('key', 'renew')
      await first.cairn('rm', 'gone', '--permanent')
      await second.cairn('key', 'renew')
      assert.equal(await claimedBy(world, second.node.id, [gone]), ['none'])
    })
  }
)

siblings('the states of a backup share one claim, and a sibling frees them one by one', async () => {
  await inWorld(async (world) => {
    const lost = await world.join('lost')
    const roots: CID[] = []
    for (const day of [1, 2, 3]) {
      const files = ['common', `day ${day}`].map((path) => ({ path, content: path }))
      const { cid } = await lost.node.client.putDir(files, { ref: { name: 'b', keep: 0 }, encrypt: false })
      await lost.node.pin(cid, { name: `b@2026-01-0${day}T120000` })
      roots.push(cid)
    }
    const refs = await lost.node.refs.list(lost.node.id)
    assert.is(refs.filter(({ metadata }) => hasOnlyGroupClaims(metadata)).length, 3)
    assert.not.ok(
      refs.some(({ name }) => internalRefKind(name) === 'claim-group'),
      'the group is hidden'
    )
    const phrase = await world.phraseOf(lost)
    await lost.cairn('key', 'renew')
    await lost.stop()

    const heir = await world.join('heir')
    assert.match((await heir.cairn('key', 'recover', phrase)).stderr, 'renewed 1 name and 3 pins')
    await heir.node.unpin(roots[0] as CID)
    await heir.cairn('key', 'renew')
    const blocks = ['common', 'day 1', 'day 2', 'day 3'].map((text) => [cidOf(Buffer.from(text))])
    assert.equal(await claimedBy(world, heir.node.id, blocks), ['all', 'none', 'all', 'all'])
  })
})

siblings('the names of a node that left no key are reported, and can be adopted', async () => {
  await inWorld(async (world) => {
    const old = await world.join('old', { secrets: [] }) // like version 0.1.0, it deposits no key
    const named = await blocksOf(
      old,
      await old.cairn('put', '-Q', await world.file('a', 'five'), '--name', 'five')
    )
    const pinned = await blocksOf(old, await old.cairn('put', '-Q', await world.file('diary.txt', 'dear')))
    await old.cairn('put', await world.file('b', 'theirs'), '--name', 'taken', '--no-encrypt')
    const phrase = await world.phraseOf(old)
    await old.stop()

    const heir = await world.join('heir')
    assert.match((await heir.cairn('key', 'recover', phrase)).stderr, `cairn key adopt ${old.node.id}`)
    await heir.cairn('put', await world.file('b', 'ours'), '--name', 'taken', '--no-encrypt')
    assert.match((await heir.attempt('key', 'adopt', 'old')).stderr, '"old" is not the id of a node')
    assert.is((await heir.attempt('key', 'adopt', world.founder.node.id)).exit, 4)
    for (const _ of ['once', 'again']) {
      const adopted = await heir.attempt('key', 'adopt', old.node.id)
      assert.is(adopted.stdout, `adopted 1 name and 1 pin of ${old.node.id}\n`)
      assert.match(adopted.stderr, 'taken: this node already has other content')
      assert.is(adopted.exit, 1)
    }
    assert.is((await heir.cairn('cat', 'five')).stdout, 'five')
    assert.is((await heir.cairn('cat', 'taken')).stdout, 'ours')
    assert.not.match((await heir.cairn('key', 'renew')).stderr, 'adopt')
    assert.equal(await claimedBy(world, heir.node.id, [named, pinned]), ['all', 'all'])
  })
})

siblings.run()
