import { once } from 'node:events'
import { mkdtemp, rename, rm, writeFile } from 'node:fs/promises'
import { type AddressInfo, createServer, type Server } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { type Bootstrap, type BootstrapOptions, bootstrap } from '../../src/local/bootstrap.ts'

const first = suite('bootstrap')

interface Context {
  home: string
  /** A seed that accepts connections until it is closed. */
  seed: Server
  publish(invite: string): Promise<void>
  /** `waiting` resolves with the first reason for waiting. */
  start(options?: Partial<BootstrapOptions>): { done: Promise<Bootstrap>; waiting: Promise<string> }
}

function inContext(test: (context: Context) => Promise<void>): () => Promise<void> {
  return async () => {
    const home = await mkdtemp(join(tmpdir(), 'cairn-bootstrap-'))
    const inviteFile = join(home, 'invite')
    const over = new AbortController()
    // An address of its own, so that no other test takes the port once it is closed.
    const seed = createServer((socket) => socket.destroy()).listen(0, '127.0.3.1')
    try {
      await once(seed, 'listening')
      const seeds = [`/ip4/127.0.3.1/tcp/${(seed.address() as AddressInfo).port}`]
      const publish = async (invite: string) => {
        await writeFile(`${inviteFile}.new`, invite)
        await rename(`${inviteFile}.new`, inviteFile)
      }
      const start: Context['start'] = (options) => {
        const { promise, resolve: waiting } = Promise.withResolvers<string>()
        const defaults = { home, inviteFile, seeds, isFounder: true, againMs: 1, signal: over.signal }
        const done = bootstrap({ ...defaults, waiting, ...options })
        return { done, waiting: Promise.race([promise, done.then(({ type }) => type, String)]) }
      }
      await test({ home, seed, publish, start })
    } finally {
      over.abort()
      seed.close()
      await rm(home, { recursive: true })
    }
  }
}

first(
  'only the founder creates the network, and the others wait for its invite',
  inContext(async ({ seed, publish, start }) => {
    seed.close()
    const other = start({ isFounder: false })
    assert.match(await other.waiting, /^waiting for an invite in /)
    assert.equal(await start().done, { type: 'create' })
    await publish('the invite\n')
    assert.equal(await other.done, { type: 'join', invite: 'the invite' })
  })
)

first(
  'a founder with an empty disk joins if there is an invite, even while no seed answers',
  inContext(async ({ seed, publish, start }) => {
    seed.close()
    await publish('the invite')
    assert.equal(await start().done, { type: 'join', invite: 'the invite' })
  })
)

first(
  'a founder creates no network if a seed has answered',
  inContext(async ({ seed, publish, start }) => {
    const { done, waiting } = start()
    assert.match(await waiting, 'a node already runs at 127.0.3.1:')
    seed.close()
    await publish('the invite')
    assert.is((await done).type, 'join')
  })
)

first(
  'an empty invite file is an error, and a node that has a network does not read it',
  inContext(async ({ home, seed, publish, start }) => {
    seed.close()
    await publish('\n')
    assert.ok(CairnError.is(await start().done.catch((error) => error), 'BAD_INVITE'))
    await writeFile(join(home, 'network.json'), '{}')
    assert.equal(await start().done, { type: 'rejoin' })
  })
)

first(
  'a signal ends the wait',
  inContext(async ({ start }) => {
    const stop = new AbortController()
    const { done, waiting } = start({ isFounder: false, signal: stop.signal })
    await waiting
    stop.abort('terminated')
    assert.is(await done.catch((reason) => reason), 'terminated')
  })
)

first(
  'a node that has left waits instead of rejoining, although there is an invite',
  inContext(async ({ home, publish, start }) => {
    await publish('the invite')
    for (const name of ['network.json', 'left.json']) await writeFile(join(home, name), '{}')
    const { waiting, done } = start()
    assert.match(await waiting, /^this node has left its network/)
    await rm(join(home, 'left.json'))
    assert.equal(await done, { type: 'rejoin' })
  })
)

first.run()
