// beside others
/** The simulated disks, sockets and processes fail as real ones do. Scenarios rely on that. */
import { generateKeyPairSync } from 'node:crypto'
import { once } from 'node:events'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { fileCallsOf } from './machine/file-calls.ts'
import { fetchOf, httpOf } from './machine/http.ts'
import { levelOf } from './machine/level.ts'
import {
  createMachine,
  createProcess,
  createWorld,
  cutPower,
  endProcess,
  type Machine,
  type World
} from './machine/machine.ts'
import { requireOf } from './machine/modules.ts'
import { netOf } from './machine/net.ts'
import { sign, verify } from './machine/signatures.ts'
import { timersOf } from './machine/timers.ts'

/** Enough power cuts to see every outcome. These seeds depend on no shipped code. */
const CUTS = 64
/** Enough requests to see every order of arrival. */
const REQUESTS = 64

function inWorld(scenario: (world: World) => Promise<void>): Promise<void> {
  const world = createWorld(1)
  return world.scheduler.run(() => scenario(world))
}

/** A machine that records what it receives on port 80. */
function listening(machine: Machine) {
  const received: string[] = []
  const process = createProcess(machine)
  netOf(process)
    .createServer({}, (socket) =>
      socket.on('data', (bytes) => received.push(`${socket.remoteAddress} ${bytes}`))
    )
    .listen({ port: 80 })
  return { received, process }
}

function dial(from: Machine, to: Machine) {
  return netOf(createProcess(from)).connect({ host: to.address, port: 80 })
}

const machines = suite('machines')

machines('a power cut spares what was synced, and keeps, tears or drops the rest', () => {
  const machine = createMachine(createWorld(1), 'a', '198.60.0.1')
  const calls = fileCallsOf({ machine })
  const outcomes = new Set<string>()
  for (let i = 0; i < CUTS; i++) {
    calls.writeFile('/log', Buffer.alloc(100, 1), { flush: true })
    calls.appendFile('/log', Buffer.alloc(4000, 2))
    cutPower(machine)
    const content = calls.readFile('/log') as Buffer
    assert.equal(content, Buffer.concat([Buffer.alloc(100, 1), Buffer.alloc(content.length - 100, 2)]))
    outcomes.add(content.length === 100 ? 'dropped' : content.length === 4100 ? 'kept' : 'torn')
  }
  assert.equal([...outcomes].sort(), ['dropped', 'kept', 'torn'])
})

machines('a rename without a sync can leave the old file, the new one, or an empty one', () => {
  const machine = createMachine(createWorld(1), 'a', '198.60.0.1')
  const calls = fileCallsOf({ machine })
  const outcomes = new Set<unknown>()
  for (let i = 0; i < CUTS; i++) {
    calls.writeFile('/file', 'old', { flush: true })
    calls.writeFile('/next', 'new')
    calls.rename('/next', '/file')
    cutPower(machine)
    outcomes.add(calls.readFile('/file', 'utf8'))
  }
  assert.equal([...outcomes].sort(), ['', 'new', 'old'])
})

machines('a database is locked until its process ends, and a power cut drops whole unsynced batches', () =>
  inWorld(async (world) => {
    const machine = createMachine(world, 'a', '198.60.0.1')
    const open = async () => {
      const level = new (levelOf(createProcess(machine)).ClassicLevel)('/index')
      await level.open()
      return level
    }
    const outcomes = new Set<string>()
    for (let i = 0; i < CUTS; i++) {
      const level = await open()
      outcomes.add(`${await level.keys({ gte: 'a', lt: 'd' }).all()}`)
      assert.is(await open().catch(({ cause }) => cause.code), 'LEVEL_LOCKED')
      await level.batch().del('b').del('c').put('d', '1').put('a', '1').write({ sync: true })
      await level.batch().put('c', '1').put('b', '1').write()
      cutPower(machine)
    }
    assert.equal([...outcomes].sort(), ['', 'a', 'a,b,c'])
  })
)

machines('a router translates outgoing connections, and drops incoming ones', () =>
  inWorld(async (world) => {
    const server = createMachine(world, 'server', '198.60.0.1')
    const home = createMachine(world, 'home', '192.168.1.2', {
      router: { address: '198.61.0.1', kind: 'cone' }
    })
    const { received } = listening(server)
    listening(home)
    dial(home, server).write('hello')
    assert.is((await once(dial(server, home), 'error'))[0].code, 'ETIMEDOUT')
    assert.equal(received, ['198.61.0.1 hello'])
  })
)

machines('a cut line delays bytes, and a slow line takes its time', () =>
  inWorld(async (world) => {
    const a = createMachine(world, 'a', '198.60.0.1', { line: { bitsPerSecond: 8_000 } })
    const b = createMachine(world, 'b', '198.61.0.1')
    const { received } = listening(b)
    const socket = dial(a, b)
    socket.write('x'.repeat(2_000))
    const counts: number[] = []
    for (const [ms, isCut] of [
      [1_900, false],
      [200, false],
      [10_000, true],
      [15_000, false]
    ] as const) {
      a.line.isCut = isCut
      if (isCut) socket.write('later')
      await world.scheduler.sleep(ms)
      counts.push(received.length)
    }
    assert.equal(counts, [0, 1, 1, 2])
  })
)

machines('HTTP messages arrive in pieces: before, while and after a handler begins to read', () =>
  inWorld(async (world) => {
    const process = createProcess(createMachine(world, 'a', '198.60.0.1'))
    const body = new Uint8Array(world.random.bytes(1_000))
    const seen = new Set<string>()
    const server = httpOf(process).createServer({}, async (req, res) => {
      await world.scheduler.sleep(0.5)
      seen.add(req.complete ? 'before' : req.readableLength > 0 ? 'while' : 'after')
      res.end(Buffer.concat(await req.toArray()))
    })
    server.listen({ port: 80 })
    for (let i = 0; i < REQUESTS; i++) {
      const response = await fetchOf(process)('http://127.0.0.1', { method: 'PUT', body })
      const pieces: Uint8Array[] = []
      for await (const piece of response.body!) pieces.push(piece)
      assert.ok(Buffer.concat(pieces).equals(body))
      if (pieces.length > 1) seen.add('split response')
    }
    endProcess(process)
    assert.equal([...seen].sort(), ['after', 'before', 'split response', 'while'])
  })
)

machines('a kill closes the sockets and stops the timers; a power cut is silent', () =>
  inWorld(async (world) => {
    const client = createMachine(world, 'client', '198.60.0.1')
    const servers = ['198.61.0.1', '198.62.0.1'].map((address) => createMachine(world, address, address))
    const [killed] = servers.map((server) => listening(server).process)
    const sockets = servers.map((server) => dial(client, server).resume())
    timersOf(killed!).setTimeout(() => assert.unreachable('a timer of a dead process ran'), 2_000)
    await world.scheduler.sleep(1_000)
    endProcess(killed!)
    cutPower(servers[1]!)
    await world.scheduler.sleep(60_000)
    assert.equal(
      sockets.map(({ destroyed }) => destroyed),
      [true, false]
    )
  })
)

machines('a call that is not simulated fails the run, even if the program catches its error', async () => {
  const run = inWorld(async (world) => {
    const process = createProcess(createMachine(world, 'a', '198.60.0.1'))
    const require = requireOf(process, { process: {}, crypto: {}, performance: {} }, () => {
      throw new RangeError('this program starts no other')
    })
    assert.throws(() => (require('node:os') as typeof import('node:os')).uptime())
    await world.scheduler.sleep(1)
  })
  assert.match(await run.then(String, String), 'uptime of node:os is not simulated')
})

machines('a remembered signature is valid only for its key and its data', () => {
  const [own, other] = [generateKeyPairSync('ed25519'), generateKeyPairSync('ed25519')]
  const data = Buffer.from('signed')
  const signature = sign(null, data, own.privateKey)
  assert.ok(verify(null, data, own.publicKey, signature))
  assert.not(verify(null, data, other.publicKey, signature))
  assert.not(verify(null, Buffer.from('forged'), own.publicKey, signature))
  assert.not(verify(null, data, own.publicKey, signature.toReversed()))
})

machines.run()
