/** CAR import and export of DAGs made by other software, on a real node. */
// limit: 180 s
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { type Block, carOf, cidOf, readCar } from '@cairn/blocks'
import { concat } from '@cairn/core'
import * as dagCbor from '@ipld/dag-cbor'
import * as dagJson from '@ipld/dag-json'
import * as dagPb from '@ipld/dag-pb'
import { CID } from 'multiformats/cid'
import * as Digest from 'multiformats/hashes/digest'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { inScope } from './support/scope.ts'

const car = suite('car')
const CBOR = 0x71
const JSON_CODEC = 0x0129

function blockOf(bytes: Uint8Array, codec: number): Block {
  return { cid: CID.createV1(codec, cidOf(bytes).multihash), bytes }
}

/** A document that links to another codec, a leaf, and a directory that contains a document. */
function library(): { root: CID; blocks: Block[] } {
  const leaf = blockOf(Buffer.from('a leaf'), 0x55)
  const inlined = CID.createV1(0x55, Digest.create(0, Buffer.from('carried')))
  const json = blockOf(dagJson.encode({ leaf: leaf.cid, text: 'a' }), JSON_CODEC)
  const entries = [json.cid, inlined, leaf.cid].map((Hash, i) => ({ Hash, Name: 'dip'[i] ?? '', Tsize: 7 }))
  const directory = blockOf(dagPb.encode({ Data: Uint8Array.of(8, 1), Links: entries }), 0x70)
  const root = blockOf(dagCbor.encode({ all: [json.cid, { in: directory.cid }], at: 1 }), CBOR)
  return { root: root.cid, blocks: [root, json, leaf, directory] }
}

async function carFile(path: string, root: CID, blocks: readonly Block[]): Promise<string> {
  const parts: Uint8Array[] = []
  for await (const part of carOf([root], blocks)) parts.push(part.slice())
  await writeFile(path, concat(parts))
  return path
}

car('documents are imported whole, counted, exported and read', async () => {
  await inScope(async ({ cairn, folder }) => {
    const { root, blocks } = library()
    const file = await carFile(join(folder, 'in.car'), root, blocks)
    const put = await cairn('car', 'import', file)
    assert.is(put.exit, 0, put.stderr)
    const status = await cairn('status', `${root}`, '--json')
    assert.is(JSON.parse(status.stdout).blocks, blocks.length, status.stderr)
    const out = join(folder, 'out.car')
    assert.is((await cairn('car', 'export', `${root}`, '-o', out)).exit, 0)
    assert.is((await readFile(out)).length, (await readFile(file)).length)
    const usage = await cairn('usage', '--json')
    assert.match(usage.stdout, `"blocks":${blocks.length}`)

    const described = JSON.parse((await cairn('stat', `${root}`, '--json')).stdout)
    assert.equal(
      [described.type, described.size, described.blocks],
      ['other', blocks[0]?.bytes.length, blocks.length]
    )
    for (const args of [
      ['cat', `${root}`],
      ['ls', `${root}`],
      ['get', `${root}/all`, '-o', out]
    ]) {
      const { exit, stderr } = await cairn(...args)
      assert.is(exit, 7, stderr)
      assert.match(stderr, /is not a file or directory/)
      assert.not.match(stderr, /malformed/)
    }

    const directory = `${blocks.at(-1)?.cid}`
    const ls = await cairn('ls', directory)
    assert.is(ls.exit, 0)
    assert.match(ls.stdout, /^i +7 B/m)
    assert.match(ls.stdout, /^p +7 B/m)
    assert.match(ls.stderr, /not listed: d \(.*0x129/)
    const cat = await cairn('cat', `${directory}/i`)
    assert.is(cat.stdout, 'carried', cat.stderr)
  })
})

car('a CAR with missing blocks is rejected unless the network has them', async () => {
  await inScope(async ({ cairn, folder, node }) => {
    const { root, blocks } = library()
    const leaf = blocks[2] as Block
    const partial = await carFile(
      join(folder, 'in.car'),
      root,
      blocks.filter((block) => block !== leaf)
    )
    const lacking = await cairn('car', 'import', partial)
    assert.is(lacking.exit, 7, lacking.stderr)
    assert.match(lacking.stderr, new RegExp(`lacks blocks.*${leaf.cid}`))
    assert.is(lacking.stdout, '')
    assert.equal(await node.pins(), [])
    await writeFile(join(folder, 'leaf'), leaf.bytes)
    await cairn('put', '-Q', join(folder, 'leaf'))
    assert.is((await cairn('car', 'import', partial)).exit, 0)
    assert.is(JSON.parse((await cairn('status', `${root}`, '--json')).stdout).blocks, blocks.length)
  })
})

car('usage shows what is saved, and a stopped store is exported uncompressed', async () => {
  await inScope(async ({ cairn, folder, node }) => {
    const text = Buffer.from(Array.from({ length: 10_000 }, (_, i) => `row ${10_000 + i}\n`).join(''))
    const { cid } = await node.client.putDir(['a', 'b'].map((path) => ({ path, content: text })))
    await node.client.refs.set('pinned-too', cid)
    const usage = (await cairn('usage')).stdout
    assert.match(usage, /^logical: 201 kB in all versions; deduplication saves 100 kB$/m, usage)
    assert.match(
      usage,
      /^stored: .* on 1 node, garbage included; compression saves [89]\d(\.\d)? kB$/m,
      usage
    )
    assert.match((await cairn('network', 'set', 'compression', 'yes')).stderr, 'on or off')
    assert.is((await cairn('network', 'set', 'compression', 'off')).exit, 0)
    assert.match((await cairn('network')).stdout, 'compression is off')
    assert.match((await cairn('network', 'set', 'min-copies', '0')).stderr, 'majority or 1 to')
    assert.match((await cairn('network', 'set', 'min-copies', '1')).stdout, 'S3 writes need 1 copy')

    await node.stop()
    const out = join(folder, 'disk.car')
    assert.is((await cairn('store', 'export', join(folder, 'nowhere'), '-o', out)).exit, 4)
    assert.is((await cairn('store', 'export', node.home, '-o', out)).exit, 0)
    const cids: string[] = []
    for await (const { cid } of (await readCar([await readFile(out)])).blocks) cids.push(`${cid}`)
    assert.ok(cids.includes(`${cidOf(text)}`))
  })
})

car.run()
