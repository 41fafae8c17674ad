// limit: 120 s
import { randomBytes } from 'node:crypto'
import { cpSync } from 'node:fs'
import { basename, join } from 'node:path'
import { cidOf } from '@cairn/blocks'
import { INLINE_MARK } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { CairnNode } from '../../src/api/node.ts'
import { eventually, openNodes, sameBytes } from '../support/nodes.ts'
import { scoped } from '../support/scope.ts'

async function put(node: CairnNode, key: string): Promise<Uint8Array> {
  const bytes = new Uint8Array(randomBytes(4_096))
  const object = { cid: cidOf(bytes), size: bytes.length, etag: '0'.repeat(32), modifiedMs: 1 }
  await node.buckets.change('b', [{ key, object, bytes }])
  return bytes
}

/** Puts objects until a commit is inline: the first one asks the other nodes for their free space. */
async function putInline(node: CairnNode, key: string): Promise<Uint8Array> {
  let bytes: Uint8Array = new Uint8Array()
  await eventually(async () => {
    bytes = await put(node, key)
    const ref = (await node.refs.list()).find(({ name }) => name === 'b')
    return ref?.metadata[INLINE_MARK] === `${ref?.sequence}`
  }, 'a commit is inline')
  return bytes
}

async function read(node: CairnNode, key: string): Promise<Uint8Array> {
  const object = await node.buckets.get('b', key)
  if (object === undefined) throw new Error(`${key} is missing`)
  const parts: Uint8Array[] = []
  for await (const part of node.files.get(object.cid)) parts.push(part)
  return Buffer.concat(parts)
}

const inline = suite('inline commits of a bucket')

inline(
  'an object is readable through each of five nodes at once',
  scoped(async (use) => {
    const net = use(await openNodes(5))
    await net.at(0).buckets.create('b')
    for (const [i, writer] of net.nodes.entries()) {
      const bytes = await putInline(writer, `key ${i}`)
      for (const node of net.nodes) assert.ok(sameBytes(await read(node, `key ${i}`), bytes))
    }
  })
)

inline(
  'an acknowledged object survives a kill before it has reached the store',
  scoped(async (use) => {
    const net = use(await openNodes(1, { create: { open: false, replicas: 1 } }))
    await net.at(0).buckets.create('b')
    await putInline(net.at(0), 'first')
    await net.at(0).stop()
    cpSync(net.home(0), net.home(1), { recursive: true, filter: (path) => basename(path) !== 'store' })
    const bytes = await put(await net.restart(0), 'key')
    // Copied synchronously, so the node stands still as if it were killed. Temporary files may vanish.
    const filter = (path: string) => !basename(path).startsWith('.')
    for (const part of ['refs', 'store'])
      cpSync(join(net.home(0), part), join(net.home(1), part), { recursive: true, filter })
    await net.at(0).stop()
    assert.ok(sameBytes(await read(await net.restart(1), 'key'), bytes))
  })
)

inline.run()
