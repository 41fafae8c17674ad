// limit: 300 s
import { CairnError, type PeerId } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { checkPaths } from '../../src/health/path-check.ts'
import { openNodes, shellOf } from '../support/nodes.ts'
import { scoped } from '../support/scope.ts'

/** No node is declared dead, however busy the machine is. */
const config = { suspicionMinMs: 300_000 }

const paths = suite('the test of paths')

paths(
  'covers every pair once, and tells a lost path from one that loses large messages',
  scoped(async (use) => {
    const { nodes, at } = use(await openNodes(3, { config }))
    const indexOf = (id: PeerId) => nodes.findIndex((node) => node.id === id)
    const results = async () =>
      (await checkPaths(shellOf(at(0))))
        .map(({ from, to, result }) => `${[indexOf(from), indexOf(to)].sort().join('-')} ${result}`)
        .sort()
    assert.equal(await results(), ['0-1 ok', '0-2 ok', '1-2 ok'])
    const echoed = await shellOf(at(0)).transport.ask(at(1).id, 'path-echo', new Uint8Array(4_096))
    assert.is(echoed?.length, 4_096, 'the way back is tested too')

    for (const node of [at(1), at(2)]) shellOf(node).rpcHandlers.delete('test-paths')
    assert.equal(
      await results(),
      ['0-1 ok', '0-2 ok', '1-2 untested'],
      'as with nodes that are still starting'
    )

    await at(1).stop()
    shellOf(at(2)).rpcHandlers.set('path-echo', async (_from, content) => {
      if (content.length > 1_400) throw new CairnError('UNREACHABLE', 'dropped')
      return content
    })
    assert.equal(await results(), ['0-1 no-path', '0-2 stalled', '1-2 untested'])
  })
)

paths.run()
