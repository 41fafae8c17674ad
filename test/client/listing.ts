/** Listing cost: requests grow with the number of lists, not with the number of names or nodes. */
// beside others
import { cidOf } from '@cairn/blocks'
import { type Client, createClient } from '@cairn/client'
import { toUtf8 } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Lone } from '../../packages/gateway/test/support/lone.ts'
import { type World, withWorld } from './support/world.ts'

const listing = suite('listing')
const PINS = 1_000

/** A client of three nodes that have the same pins. Its requests are recorded. */
async function manyPins(world: World, open: boolean): Promise<{ client: Client; requested: string[] }> {
  const requested: string[] = []
  const urls: { url: string; token: string }[] = []
  for (let i = 0; i < 3; i++) {
    const { node, url } = await world.node()
    pinMany(node, open)
    urls.push({ url, token: node.token })
  }
  const fetch: typeof globalThis.fetch = (input, init) => {
    requested.push(new URL(String(input)).pathname)
    return globalThis.fetch(input, init)
  }
  return { client: createClient({ urls, fetch: fetch as (input: string) => Promise<Response> }), requested }
}

function pinMany(node: Lone, open: boolean): void {
  const pins = Array.from({ length: PINS }, (_, i) => {
    const root = cidOf(Uint8Array.of(i >> 8, i & 0xff))
    const attributes = { replicas: 1, blocks: 1, bytes: 2, createdMs: 0, lifetimeMs: 0 }
    return { owner: node.id, root, upload: '', name: `${i}`, ...attributes }
  })
  node.pinPage = async () => ({ pins, next: undefined })
  Object.assign(node.network, { open })
}

async function countPins({ pins }: Client): Promise<number> {
  let count = 0
  for await (const _ of pins.list()) count++
  return count
}

listing(
  'a thousand pins of a private network take one request, whatever the number of nodes',
  withWorld(async (world) => {
    const { client, requested } = await manyPins(world, false)
    assert.is(await countPins(client), PINS)
    assert.equal(requested, ['/v1/pins'])
  })
)

listing(
  'in an open network, where nodes know only their own pins, all are asked and pins are deduplicated',
  withWorld(async (world) => {
    const { client, requested } = await manyPins(world, true)
    assert.is(await countPins(client), PINS)
    assert.equal(requested, ['/v1/pins', '/v1/pins', '/v1/pins'])
  })
)

/** A node with so many pages of pins, which it counts. Only a listing by CID has its real pins. */
async function pagedPins(world: World, pages: number) {
  const { node, url } = await world.node()
  const client = createClient({ url, token: node.token })
  const { pinPage } = node
  const seen = { pages: 0 }
  const attributes = {
    owner: node.id,
    upload: '',
    replicas: 1,
    blocks: 1,
    bytes: 4,
    createdMs: 0,
    lifetimeMs: 0
  }
  node.pinPage = async (query) => {
    if (query.cid !== undefined) return await pinPage(query)
    const page = ++seen.pages
    const pins = Array.from({ length: PINS }, (_, i) => ({
      ...attributes,
      root: cidOf(toUtf8(`${page} ${i}`))
    }))
    return { pins, next: page === pages ? undefined : `${page}`.padStart(64, '0') }
  }
  return { client, seen }
}

listing(
  'stat reads only the pins of its root, and at most ten pages for a file of an unknown root',
  withWorld(async (world) => {
    const { client, seen } = await pagedPins(world, 100)
    const { cid } = await client.putDir([{ path: 'a.txt', content: 'a'.repeat(1_000) }])
    seen.pages = 0
    const file = await client.stat(`${cid}/a.txt`)
    assert.ok(file.digests.md5)
    assert.is(seen.pages, 0)
    await client.stat(file.cid)
    assert.is(seen.pages, 10)
  })
)

listing.run()
