/** Lookups, pages and batches of pins, on real nodes. */
// limit: 120 s
// beside others
import { cidOf } from '@cairn/blocks'
import { createClient, type Pin } from '@cairn/client'
import { CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { serveNode } from '../../packages/gateway/test/support/splitting.ts'
import { openNodes } from '../../packages/node/test/support/nodes.ts'

const pins = suite('pins')
const SECRET = new Uint8Array(32).fill(7)
const STATE = 'docs@2026-01-31T120000'
const TITLES = Array.from({ length: 6 }, (_, i) => `title ${i}`)
const titlesOf = (some: readonly Pin[]) => some.map(({ name = '-' }) => name).sort()

/** Three nodes with ten pins, of which eight share a root, and clients that get three items per page. */
async function withPins(work: (at: Awaited<ReturnType<typeof fill>>) => Promise<void>): Promise<void> {
  await using net = await openNodes(3)
  const servers = await Promise.all(net.nodes.map((node) => serveNode(node, { onStop: () => undefined })))
  try {
    await work(await fill(servers.map(({ url }, i) => ({ url, token: net.at(i).token }))))
  } finally {
    await Promise.all(servers.map((server) => server.close()))
  }
}

async function fill(urls: { url: string; token: string }[]) {
  const link = { pages: 0, beforePage: (_url: URL): void => undefined }
  const inSmallPages = (input: string, init?: RequestInit) => {
    const url = new URL(input)
    if (url.searchParams.has('limit')) {
      link.pages++
      link.beforePage(url)
      url.searchParams.set('limit', '3')
    }
    return fetch(url, init)
  }
  const client = createClient({ urls, fetch: inSmallPages })
  const owner = createClient({ urls, fetch: inSmallPages, secrets: [SECRET] })
  const { cid: shared } = await client.put('shared')
  const { cid: other } = await client.put('other', { title: 'photos/' })
  assert.is(await client.pins.addAll([...TITLES, STATE].map((name) => ({ root: shared, name }))), 7)
  await owner.pins.add(other, { name: 'diary', hide: true })
  return { client, owner, shared, other, link, inSmallPages, first: urls[0] as (typeof urls)[number] }
}

pins('a listing has each pin once, in pages or whole, also if its node fails', () =>
  withPins(async ({ owner, link, first, inSmallPages }) => {
    const all = ['-', 'diary', STATE, 'photos/', ...TITLES].sort()
    assert.equal(titlesOf(await owner.pins.list()), all)

    const response = await fetch(`${first.url}/v1/pins`, {
      headers: { authorization: `Bearer ${first.token}` }
    })
    const whole = (await response.json()) as { pins: unknown[]; next?: string }
    assert.equal([whole.pins.length, whole.next], [all.length, undefined])
    assert.is((await owner.refs.list({ pins: true })).length, all.length)
    const pagesBefore = link.pages
    await owner.refs.list({ all: true, pins: true }).next()
    assert.is(link.pages - pagesBefore, 1, 'the records of pins are a stream too')

    let failures = 0
    link.beforePage = ({ origin, searchParams }) => {
      if (origin !== first.url || !searchParams.has('after')) return
      failures++
      throw new TypeError('fetch failed')
    }
    assert.equal(titlesOf(await owner.pins.list()), all)
    assert.ok(failures > 0)

    // This client learns the other members, and so tries more nodes than it was given.
    const learning = createClient({ ...first, fetch: inSmallPages })
    link.beforePage = () => undefined
    assert.is((await learning.pins.list()).length, all.length)
    link.beforePage = () => {
      throw new TypeError('fetch failed')
    }
    assert.ok(CairnError.is(await learning.pins.list().catch((error: unknown) => error), 'UNREACHABLE'))
  })
)

pins('a lookup takes one page, and finds encrypted titles', () =>
  withPins(async ({ client, owner, other, link }) => {
    const lookups = [
      [() => owner.pins.list({ cid: other }), ['diary', 'photos/']],
      [() => owner.pins.list({ name: ['diary', 'photos'] }), ['diary', 'photos/']],
      [() => client.pins.list({ name: 'diary' }), []],
      [() => owner.pins.list({ cid: other, name: 'title 3' }), []],
      [() => owner.pins.list({ automatic: true }), [STATE]],
      [() => owner.pins.list({ versionsOf: 'docs' }), [STATE]],
      [() => owner.pins.list({ versionsOf: 'doc' }), []],
      [() => client.refs.list(), []]
    ] as const
    for (const [list, titles] of lookups) {
      link.pages = 0
      assert.equal([titlesOf((await list()) as Pin[]), link.pages], [titles, 1], `${list}`)
    }
    assert.is(`${(await owner.content.resolve('diary')).root}`, `${other}`)
  })
)

pins('a batch removes exactly its pins, and stops at a failure', () =>
  withPins(async ({ owner, shared, other }) => {
    assert.is(await owner.pins.rmAll(owner.pins.list({ cid: shared })), 8)
    const mistaken = [{ root: other, title: 'diary' }]
    for (const change of [owner.pins.rmAll, owner.pins.addAll]) {
      assert.match(`${await change(mistaken).catch(String)}`, /^TypeError: .* has no option title/)
      assert.match(`${await change(`${other}`).catch(String)}`, /^TypeError: expected a list/)
    }
    const diary = { root: other, name: 'diary' }
    assert.is(await owner.pins.rmAll([diary, diary]), 1)
    assert.is(await owner.pins.rmAll([other, shared]), 0, 'neither has an unlabelled pin')
    assert.equal(titlesOf(await owner.pins.list()), ['photos/'])

    const source = { taken: 0, isClosed: false }
    function* absent() {
      try {
        for (; ; source.taken++) yield { root: cidOf(Uint8Array.of(source.taken)), mustExist: true }
      } finally {
        source.isClosed = true
      }
    }
    const error = await owner.pins.addAll(absent()).catch((cause: unknown) => cause)
    assert.ok(CairnError.is(error, 'NOT_FOUND'))
    assert.ok(source.isClosed && source.taken <= 16, `${source.taken} taken`)

    const aborting = new AbortController()
    async function* idleAfter(...items: { root: typeof other; name: string; mustExist: true }[]) {
      yield* items
      if (items.length === 0) aborting.abort(new Error('no longer wanted'))
      await new Promise(() => {})
    }
    const failing = owner.pins.addAll(idleAfter({ root: other, name: 'absent', mustExist: true }))
    assert.ok(CairnError.is(await failing.catch((cause: unknown) => cause), 'NOT_FOUND'))
    assert.match(`${await owner.pins.rmAll(idleAfter(), aborting).catch(String)}`, 'no longer wanted')
  })
)

pins.run()
