// limit: 180 s
// own process
import { randomBytes } from 'node:crypto'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { costOf, countsDuring } from '../support/cost.ts'
import { bytesHashedDuring } from '../support/hashed-bytes.ts'
import { eventually, openNodes } from '../support/nodes.ts'
import { putObjects } from '../support/objects.ts'
import { scoped } from '../support/scope.ts'

const counters = suite('counters')

counters(
  'a put and a delete count on all nodes, and idle nodes count only periodic messages',
  scoped(async (use) => {
    const { nodes, at } = use(await openNodes(3))
    const BYTES = 300_000
    await at(0).buckets.create('photos')
    const putOne = () => putObjects(at(0), 'photos', { a: randomBytes(BYTES) })
    const put = await costOf(nodes, async () => {
      const hashed = await bytesHashedDuring(async () => {
        const counts = await countsDuring(nodes, putOne)
        assert.ok(counts.filter(({ syncs }) => syncs > 0).length >= 2, 'a quorum syncs')
        assert.ok((counts[0]?.requestsSent ?? 0) >= 3, 'two transfers and the commit')
      })
      assert.is(hashed.md5, BYTES)
      assert.ok((hashed.sha256 ?? 0) >= 2 * BYTES, 'a quorum verifies')
    })
    for (const [name, count] of Object.entries(put)) assert.is(count > 0, !name.startsWith('punches'), name)
    assert.ok(put.bytesAppended > 3 * BYTES, 'three replicas')
    assert.ok(put.messageBytesSent > 2 * BYTES, 'two of them on other nodes')

    await costOf(nodes, () => at(1).buckets.change('photos', [{ key: 'a' }]))
    for (const node of nodes) assert.ok(node.stored().bytes < BYTES, 'the cost includes the collection')

    const periodic = () => at(0).counters().periodicMessagesSent
    const idle = await costOf(nodes, () => {
      const before = periodic()
      return eventually(async () => periodic() > before + 20, 'more probes')
    })
    assert.equal([idle.bytesAppended, idle.indexRowsWritten], [0, 0])
    assert.ok(idle.messagesSent < 20, `${idle.messagesSent} messages`)
  })
)

counters.run()
