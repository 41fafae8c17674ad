import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { blocksOf, openNodes } from '../support/nodes.ts'
import { codeOf } from '../support/peers.ts'
import { scoped } from '../support/scope.ts'

const storing = suite('claim existing')

storing(
  'new blocks are not claimed',
  scoped(async (use) => {
    const net = use(await openNodes(1))
    const upload = net.at(0).upload('cd'.repeat(16))
    const cids = blocksOf(3).map(({ cid }) => cid)
    const { absent, blocks, replicas } = await upload.keep(cids)
    assert.equal([absent.map(String), blocks, replicas], [cids.map(String), 3, 3])
    assert.not.ok(existsSync(join(net.home(0), 'uploads')), 'no claim was noted')
    assert.is(await codeOf(upload.keep(cids, { replicas: 0 })), 'BAD_REQUEST')
  })
)

storing.run()
