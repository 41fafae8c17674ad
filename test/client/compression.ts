/** Compression between a client and a node on another machine: bytes on the line, and compressions. */
// limit: 300 s
// beside others
import { COMPRESSED_CAR_TYPE, cidOf, keyOf } from '@cairn/blocks'
import { type Client, createClient } from '@cairn/client'
import { concat } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { serveNode } from '../../packages/gateway/test/support/splitting.ts'
import { flipBlock } from '../../packages/node/test/support/flip.ts'
import { type Nodes, openNodes, sameBytes, shellOf } from '../../packages/node/test/support/nodes.ts'
import { threadWorkDuring } from '../../packages/node/test/support/threads.ts'
import { BARE, failureOf, randomBytes } from './support/world.ts'

const compression = suite('compression between a client and its node')

const MIB = 1024 * 1024
/** Requests to it are redirected to the node's real URL. */
const REMOTE_URL = 'http://node.example'

/** The line of a client, with the bytes of all bodies that it has carried. */
interface Line {
  client: Client
  up: number
  down: number
  /** The headers of the last response with blocks. */
  headers?: Headers
  /** Changes each response with blocks. */
  damage?: (body: Uint8Array) => void
}

interface Site {
  net: Nodes
  url: string
  connect(where: 'remote' | 'local'): Line
}

function lineTo(url: string, token: string, where: 'remote' | 'local'): Line {
  const forward = async (input: string, init: RequestInit = {}): Promise<Response> => {
    line.up += (init.body as Uint8Array | undefined)?.length ?? 0
    const response = await fetch(input.replace(REMOTE_URL, url), init)
    const body = new Uint8Array(await response.arrayBuffer())
    line.down += body.length
    if (input.includes('/v1/blocks')) {
      line.headers = response.headers
      line.damage?.(body)
    }
    return new Response(body, response)
  }
  const client = createClient({ url: where === 'remote' ? REMOTE_URL : url, token, fetch: forward })
  const line: Line = { client, up: 0, down: 0 }
  return line
}

function withSite(nodes: number, body: (site: Site) => Promise<void>): () => Promise<void> {
  return async () => {
    const net = await openNodes(nodes)
    const { url, close } = await serveNode(net.at(0), { onStop: () => {} })
    try {
      await body({ net, url, connect: (where) => lineTo(url, net.at(0).token, where) })
    } finally {
      await close()
      await net[Symbol.asyncDispose]()
    }
  }
}

/** It compresses to less than a tenth. */
function text(length: number, seed: number): Uint8Array {
  const rows = Array.from({ length: Math.ceil(length / 16) }, (_, i) => `row ${i} of table ${seed}\n`)
  return Buffer.from(rows.join('')).subarray(0, length)
}

/** A block that the probe takes for compressible, but of which zstd saves too little. */
function misleading(seed: number): Uint8Array {
  const positions = randomBytes(MIB, seed + 1)
  return randomBytes(MIB, seed).map((byte, i) => ((positions[i] as number) < 20 ? 0 : byte))
}

async function assertReads({ client }: Line, cid: Parameters<Client['get']>[0], expected: Uint8Array) {
  assert.ok(sameBytes(await (await client.get(cid)).bytes(), expected))
}

compression(
  'a block is compressed once, and its frame is what travels and what every holder stores',
  withSite(3, async ({ net, connect }) => {
    const line = connect('remote')
    const file = concat([text(3 * MIB, 1), misleading(2)])
    const work = await threadWorkDuring(() => line.client.put(file, { ...BARE, ref: 'file' }))
    assert.is(work.compressed, 4, 'attempts of the client and of all nodes')
    const frameBytes = file.length - (net.at(0).stored().savedBytes ?? 0)
    assert.ok(frameBytes < 1.3 * MIB)
    for (const node of net.nodes) assert.is(node.stored().savedBytes, file.length - frameBytes)
    assert.ok(line.up > frameBytes && line.up < frameBytes + 5_000, `${line.up} bytes for ${frameBytes}`)

    line.down = 0
    assert.is((await threadWorkDuring(() => assertReads(line, 'file', file))).compressed, 0)
    assert.ok(
      line.down > frameBytes && line.down < frameBytes + 10_000,
      `${line.down} bytes for ${frameBytes}`
    )

    line.up = 0
    const changed = concat([text(3 * MIB, 1), text(MIB, 3)])
    assert.is(
      (await threadWorkDuring(() => line.client.put(changed, BARE))).compressed,
      1,
      'only the new block'
    )
    assert.ok(line.up < MIB / 10)
  })
)

compression(
  "a corrupt local frame is replaced by a holder's, also in a response of a fixed length",
  withSite(2, async ({ net, url, connect }) => {
    const line = connect('remote')
    const [first, second, third] = [randomBytes(100_000), text(100_000, 1), text(100_000, 2)] as const
    for (const bytes of [first, second, third]) await line.client.put(bytes, BARE)
    assert.ok(await flipBlock(net.home(0), keyOf(cidOf(second))))
    line.down = 0
    assert.ok(sameBytes(await line.client.getBlock(cidOf(second)), second))
    assert.ok(line.down < second.length / 5)

    const node = net.at(0)
    const request = async (...blocks: Uint8Array[]) => {
      const response = await fetch(`${url}/v1/blocks`, {
        method: 'POST',
        headers: { 'content-type': 'application/json', accept: COMPRESSED_CAR_TYPE },
        body: JSON.stringify({ cids: blocks.map((bytes) => `${cidOf(bytes)}`) })
      })
      const { length } = await response.arrayBuffer().then((body) => new Uint8Array(body))
      return { length, isFixed: response.headers.get('content-length') === `${length}` }
    }
    assert.ok((await request(first, first)).isFixed, 'blocks that do not compress')
    assert.ok((await request(first, third)).length < 120_000)
    const { sizes } = node
    node.sizes = (cids) => sizes(cids) // as if the local copy had been uncompressed at the lookup
    assert.equal(await request(first, third), await request(first, first))
  })
)

compression(
  'blocks travel uncompressed on one machine and with compression off',
  withSite(1, async ({ net, connect }) => {
    const node = net.at(0)
    const roundTrip = async (line: Line, seed: number): Promise<boolean> => {
      const file = text(200_000, seed)
      const { cid } = await line.client.put(file, BARE)
      await assertReads(line, cid, file)
      assert.ok(line.up > file.length && line.down > file.length, `${line.up} up, ${line.down} down`)
      return (await shellOf(node).store.heads([keyOf(cid)]))[0]?.compressed === true
    }
    assert.ok(await roundTrip(connect('local'), 1), 'the node compresses')

    const unaware = connect('remote')
    await unaware.client.put(text(200_000, 3), BARE)
    await node.setCompression(false)
    assert.not(await roundTrip(connect('remote'), 4))
    unaware.up = 0
    const { cid } = await unaware.client.put(text(50_000, 5), BARE) // too small to be checked first
    assert.ok(unaware.up < 10_000)
    assert.is((await shellOf(node).store.heads([keyOf(cid)]))[0]?.compressed, undefined)
  })
)

compression(
  'a client refuses a damaged frame, and one that exceeds its stated size',
  withSite(1, async ({ connect }) => {
    const block = text(10_000, 1)
    await connect('local').client.put(block, BARE)
    const sizeAt = 19 // after the header of the CAR and the tag of the frame
    const damages = [
      (body: Uint8Array) => body.fill(1, -40, -30),
      (body: Uint8Array) => body.fill(0x80, sizeAt, sizeAt + 1)
    ]
    for (const damage of damages) {
      const line = Object.assign(connect('remote'), { damage })
      assert.is((await failureOf(line.client.getBlock(cidOf(block)))).code, 'BLOCK_CORRUPT')
      assert.is(line.headers?.get('content-type'), COMPRESSED_CAR_TYPE)
    }
  })
)

compression.run()
