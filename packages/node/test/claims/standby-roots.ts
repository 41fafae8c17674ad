// limit: 300 s
/** A collector that is lost with its log of roots. */
import { cidOf, keyOf } from '@cairn/blocks'
import { bestRef, CairnError, HISTORY_MAX, isRefCollector, type PeerId, refId } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { CairnNode } from '../../src/api/node.ts'
import { eventually, openNodes, shellOf } from '../support/nodes.ts'
import { scoped } from '../support/scope.ts'

const test = suite('standby roots')
/** A collection that fails while the loss is undetected is repeated after a minute. */
const LIMIT_MS = 180_000

test(
  'the next collector releases the roots that have left the history',
  scoped(async (use) => {
    const net = use(await openNodes(3))
    const ref = { owner: net.at(0).network.owner as PeerId, name: 'busy' }
    const id = refId(ref, shellOf(net.at(0)).crypto.sha256)
    const bestAt = (node: CairnNode) => bestRef(shellOf(node).core.refs, id)
    const update = async (node: CairnNode, version: number) => {
      const bytes = Buffer.from(`version ${version}`)
      const root = cidOf(bytes)
      const { refs, claimer } = shellOf(node)
      const added = { root, blocks: [{ cid: root, bytes }] }
      const { sequence } = await refs.set(ref.name, { root, keep: 0, settle: true }, claimer, { added })
      await eventually(
        async () => net.nodes.every((one) => (bestAt(one)?.sequence ?? 0) >= sequence),
        'all know it'
      )
      return keyOf(root)
    }
    await update(net.at(0), 0)
    const collector = net.nodes.find((node) => {
      const [{ refs, holders }, best] = [shellOf(node).core, bestAt(node)]
      return best !== undefined && isRefCollector(refs.gc, refs.table, { holders }, best)
    })
    assert.ok(collector)
    shellOf(collector).uploads.claim = () => Promise.reject(new CairnError('TIMEOUT', 'it collects nothing'))
    const early = await update(collector, 1)
    for (let version = 2; version < HISTORY_MAX + 4; version++) await update(collector, version)
    const others = net.nodes.filter((node) => node !== collector)
    await collector.stop()
    const isClaimed = async (node: CairnNode) =>
      (await shellOf(node).store.known(early))?.claims.some(({ live }) => live) === true
    await eventually(
      async () => !(await Promise.all(others.map(isClaimed))).includes(true),
      'it is released',
      LIMIT_MS
    )
  })
)

test.run()
