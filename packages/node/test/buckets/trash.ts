// limit: 300 s
/** The trash on real nodes: large and interrupted edits, and expiry with the time passed in. */
import type { TrashEntry } from '@cairn/blocks'
import { type AgreedTime, agreeOnTime, CairnError, lastEdit, TRASH_LIFETIME_MS } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { CairnNode } from '../../src/api/node.ts'
import { expireTrash } from '../../src/buckets/trash-expiry.ts'
import type { StoredTrashEntry } from '../../src/buckets/trash-refs.ts'
import { assertConsistent } from '../support/fsck.ts'
import { openNodes } from '../support/nodes.ts'
import { scoped } from '../support/scope.ts'

const trash = suite('trash of a node')
/** The size of the large folder. CAIRN_OBJECTS=50000 takes a minute. */
const OBJECTS = Number(process.env.CAIRN_OBJECTS ?? 2_100)
const DAY_MS = 86_400_000

const countOf = async ({ buckets }: CairnNode) => (await buckets.usage('b')).objects

trash(
  'a large deletion that is interrupted and continued on another node is one entry',
  scoped(async (use) => {
    const net = use(await openNodes(3))
    const [a, b, c] = net.nodes as [CairnNode, CairnNode, CairnNode]
    await a.client.bucket('b').put('seed', 'x')
    const object = await a.buckets.get('b', 'seed')
    const changes = Array.from({ length: OBJECTS }, (_, i) => ({ key: `f/${i}`, object }))
    for (let at = 0; at < OBJECTS; at += 1_000) await a.buckets.change('b', changes.slice(at, at + 1_000))
    const { sequence } = await a.client.refs.get('b', { latest: true })

    const edit = { id: '0000000a', edits: [{ path: 'f/' }] }
    const stop = new AbortController()
    const work = { signal: stop.signal, onProgress: () => stop.abort(new Error('stopped')) }
    assert.is(await a.buckets.trash.edit('b', edit, work).catch(({ message }) => message), 'stopped')
    assert.is((await b.buckets.trash.list())[0]?.objects, 1_000)
    assert.is(await countOf(b), OBJECTS - 999)
    assert.is((await b.buckets.trash.edit('b', edit)).objects, OBJECTS)
    assert.is(await countOf(c), 1)
    const last = lastEdit(await c.client.refs.get('b', { latest: true }))
    assert.is(last.step, edit.id)
    assert.ok(last.sequence > sequence)

    await assertConsistent(c)
    await a.stop()
    const { restored } = await c.buckets.trash.restore('b', edit.id)
    assert.equal([restored, await countOf(b), await c.buckets.trash.list()], [OBJECTS, OBJECTS + 1, []])

    const ids = ['0000000b', '0000000c']
    await Promise.all(
      [b, c].map((node, i) => node.buckets.trash.edit('b', { id: `${ids[i]}`, edits: [{ path: `f/${i}` }] }))
    )
    const names = (await b.refs.list()).map(({ name }) => name)
    assert.equal(names, ['.cairn-trash-0', '.cairn-trash-1', 'b'], 'hidden names are used again')
  })
)

trash('an entry that cannot be purged is reported, and the pass goes on', async () => {
  const nowMs = 1_000 * DAY_MS
  const times = { createdMs: nowMs - TRASH_LIFETIME_MS - DAY_MS, lifetimeMs: TRASH_LIFETIME_MS }
  const entryOf = (id: string) =>
    ({ id, name: 'b', objects: 1, bytes: 1, ...times, expiresMs: nowMs - DAY_MS }) as TrashEntry
  const lines: string[] = []
  await expireTrash({
    entries: {
      list: async () => [entryOf('first'), entryOf('second')],
      async replace({ id }) {
        if (id === 'first') throw new CairnError('TOO_FEW_REPLICAS', 'no quorum')
        return true
      }
    },
    agreedTime: async () => agreeOnTime([nowMs, nowMs, nowMs], 3) as AgreedTime,
    hasTrustedPeers: () => true,
    usable() {},
    log: (level, text) => void lines.push(`${level}: ${text}`)
  })
  assert.match(
    lines.join('\n'),
    /^warn: cannot expire trash entry first .*no quorum\ninfo: .*second .*purged$/
  )
})

trash('only a majority of clocks expires an entry, and a lone node distrusts a jump', async () => {
  const nowMs = 1_000 * DAY_MS
  const times = { createdMs: nowMs, lifetimeMs: TRASH_LIFETIME_MS, expiresMs: nowMs + TRASH_LIFETIME_MS }
  let entry: StoredTrashEntry = { id: 'a', name: 'b', objects: 2, bytes: 3, ...times } as TrashEntry
  const pass = async (...days: number[]): Promise<string> => {
    const events: string[] = []
    const clocksMs = days.map((day) => nowMs + day * DAY_MS)
    await expireTrash({
      entries: {
        list: async () => [entry],
        replace: async (_, next) =>
          events.push(next ? `day ${(next.expiresMs - nowMs) / DAY_MS}` : 'purge') > 0
      },
      agreedTime: async () => agreeOnTime(clocksMs, days.length) as AgreedTime,
      hasTrustedPeers: () => days.length > 1,
      usable() {},
      log: (_, text) => void events.push(text)
    })
    return events.join(': ')
  }
  for (const days of [[6.9], [400, 1], [400, 1, 1]]) assert.is(await pass(...days), '')
  for (const days of [[7.1], [-400, 30, 30]])
    assert.is(await pass(...days), 'purge: trash entry a of b (2 files, 3 B) has expired and was purged')
  assert.match(await pass(400), /^day 407: .* starts its lifetime again/)
  assert.match(await pass(-400), /^day -393: /)
  assert.match(await pass(20_000, 20_000, 20_000), /^day 20007: /, 'it was dated before the clocks were set')
  entry = { ...entry, unconfirmed: true }
  assert.match(await pass(30, 30, 30), /^day 37: /, 'it was dated by one clock, which may have been slow')
})

trash.run()
