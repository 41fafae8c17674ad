// limit: 180 s
/** A put that pauses until its node abandons it, as on a sleeping machine, and then resumes. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { fileOf } from '../support/file.ts'
import { copiesIn, eventually, openNodes, uploadJournalsOf } from '../support/nodes.ts'
import { codeOf } from '../support/peers.ts'
import { scoped } from '../support/scope.ts'

const UPLOAD = '1'.padStart(32, '0')
const config = { collectGraceMs: 600_000, collectIntervalMs: 200, uploadIdleMs: 4_000 }

const abandoned = suite('abandoned put')

abandoned(
  'a resumed put either retains all its blocks or fails',
  scoped(async (use) => {
    const net = use(await openNodes(1, { create: { open: false, replicas: 1 }, config }))
    const { root, blocks } = await fileOf([], 4)
    const upload = net.at(0).upload(UPLOAD)
    await upload.put(blocks)
    const names = () => uploadJournalsOf(net.at(0))
    await eventually(async () => (await names()).length === 0, 'what it claimed has ended')
    const goOn = async () => {
      await upload.put(blocks.slice(-1))
      await upload.finish(root, { bytes: 1, blocks: blocks.length })
    }
    await goOn()
    assert.is((await net.at(0).gc({ now: true })).collected, 0)
    assert.is(await copiesIn(net), blocks.length)
    await net.at(0).unpin(root)
    const isEmpty = async () => (await net.at(0).gc({ now: true })) && (await copiesIn(net)) === 0
    await eventually(isEmpty, 'removed, it keeps nothing')
    assert.is(await codeOf(goOn()), 'NO_PROVIDER')
    assert.is(await codeOf(net.at(0).refs.set('photos', { root })), 'NO_PROVIDER', 'nor does a name')
  })
)

abandoned.run()
