/** The walks of all records, on pages that are much smaller than the number of pins. */
import { randomBytes } from 'node:crypto'
import { keyOf } from '@cairn/blocks'
import type { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { CairnNode } from '../../src/api/node.ts'
import { runMark } from '../../src/fsck/mark.ts'
import { findLosses } from '../../src/fsck/name-walk.ts'
import { runSweep } from '../../src/fsck/sweep.ts'
import { listRecords } from '../../src/names/record-listing.ts'
import { usageOf } from '../../src/names/usage.ts'
import { assertConsistent } from '../support/fsck.ts'
import { eventually, openNodes, shellOf } from '../support/nodes.ts'
import { scoped } from '../support/scope.ts'

const test = suite('walks in pages')

const PINS = 20
const PAGE = 3
const { signal } = new AbortController()

/** Shrinks the pages of a node, and counts them. The numbered pages lack their last responder. */
function withSmallPages(node: CairnNode) {
  const { refs } = shellOf(node)
  const { recordPage } = refs
  const seen = { pages: 0, largest: 0, silentAt: [] as number[] }
  refs.recordPage = async (owner, selection) => {
    assert.ok(selection.limit, 'every listing has a limit')
    const page = await recordPage(owner, { ...selection, limit: PAGE })
    seen.largest = Math.max(seen.largest, page.records.length)
    return seen.silentAt.includes(++seen.pages) ? { ...page, responders: page.responders.slice(0, -1) } : page
  }
  return seen
}

test(
  'the mark, the sweep, the loss walk, fsck and usage cover every pin',
  scoped(async (use) => {
    const net = use(await openNodes(3, { config: { refCacheMax: 0 } }))
    const node = net.at(0)
    const shell = shellOf(node)
    const pins: CID[] = []
    for (let i = 0; i < PINS; i++) pins.push((await node.client.put(randomBytes(100 + i))).cid)
    const { cid: removed } = await node.client.put(randomBytes(100))
    await node.unpin(removed)
    const whole = await node.usage()
    const seen = withSmallPages(node)

    const stream = listRecords(shell)
    await stream.next()
    assert.is(seen.pages, 1, 'a page is listed only when its reader asks for it')
    seen.silentAt = [2]
    for await (const { responders } of stream) assert.is(responders.length, 3, 'a silent page is repeated')

    const due = [...pins, removed].map((cid) => ({ key: keyOf(cid), claims: [] }))
    const { candidates } = await runMark(shell, due as never, { earlier: new Map(), signal })
    const verdicts = due.map(({ key }) => candidates.get(key)?.verdict)
    assert.equal(verdicts, [...pins.map(() => 'retained'), 'garbage'])

    await eventually(async () => (await assertConsistent(node)).pending === 0, 'the removal is released')
    assert.is((await assertConsistent(node)).names, PINS)
    const swept = await runSweep(shell, { dueMs: 0, suspects: new Map() }, signal)
    assert.equal([swept.isClean, swept.suspects.size], [true, 0])

    const usage = await node.usage({ rows: 2 })
    const largest = whole.names
      .map(({ bytes }) => bytes)
      .sort((a, b) => a - b)
      .slice(-2)
    const rows = usage.names.map(({ bytes, summed }) => summed ?? bytes).sort((a, b) => a - b)
    assert.equal(rows, [PINS - 2, ...largest])
    for (const total of ['blocks', 'bytes', 'logicalBytes'] as const) assert.is(usage[total], whole[total])
    assert.is(usage.skippedPins, undefined)

    const pagesBefore = seen.pages
    const part = await usageOf(shell, { pinsMax: 2 * PAGE })
    assert.is(seen.pages - pagesBefore, 4, 'one page of names, one of backup states, and two of pins')
    assert.is(part.names.length, 2 * PAGE)
    assert.ok((part.skippedPins ?? 0) > 0)

    await eventually(async () => {
      await Promise.all(net.nodes.map((one) => shellOf(one).store.delete(pins.map(keyOf))))
      return (await findLosses(shell, { signal, isBackground: false })).lost.length === PINS
    }, 'the loss of every pin is found')
    assert.is(seen.largest, PAGE)
  })
)

test.run()
