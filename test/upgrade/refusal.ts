/**
 * The real code of releases before `OLDEST_RELEASE` beside the current one. Such a node is refused, and the
 * step in the message restores the network. Needs the git history and npm.
 */
// limit: 400 s
// release only
// beside others
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { assertConsistent } from '../../packages/node/test/support/fsck.ts'
import { checkOut } from '../support/earlier.ts'
import { eventually } from '../support/eventually.ts'
import { cairn, clientOf, healed, kill, met, type Node, withNodes } from '../support/nodes.ts'

const RELEASES = [
  { commit: '0c7e2c9b', runs: 'cairn 0.5.0', oldLog: 'speaks version 1002' },
  // It lacks the handshake of today's private networks, and so never gossips its version. It takes the new
  // node for one of 0.1.0, which lacked its own handshake.
  { commit: '77e0b0e4', runs: 'an old release', oldLog: 'it runs cairn 0.1.0' }
]
const WAIT_MS = 90_000

function logged({ name, events }: Node, text: string): Promise<true> {
  return eventually(`${name} logs ${text}`, WAIT_MS, () => JSON.stringify(events).includes(text) || undefined)
}

for (const { commit, runs, oldLog } of RELEASES)
  test(
    `${commit}: its node is refused until it is upgraded too`,
    withNodes(async (world) => {
      const earlier = checkOut(commit, join(world.folder, commit))
      if ('missing' in earlier) return console.log(`SKIPPED: ${earlier.missing}`)
      const [old, other] = (await world.network(2, { ...earlier, flags: ['--replicas', '2'] })) as [
        Node,
        Node
      ]
      // Today's client refuses these nodes too.
      const file = join(world.folder, 'file')
      await writeFile(file, 'early')
      const put = await cairn(['--home', old.home, 'put', file, '--name', 'notes'], earlier)
      assert.is(put.exit, 0, put.stderr)
      await kill([other])
      const upgraded = await world.restart(other, {})
      await logged(upgraded, `it runs ${runs}, and this node works only with 0.6.0 and later. Stop all nodes`)
      await logged(old, oldLog)
      assert.is((await clientOf([upgraded]).status()).alive, 1)

      await kill([old])
      const nodes = [upgraded, await world.restart(old, {})]
      await met(nodes)
      for (const node of nodes)
        assert.is(await (await clientOf([node]).get('notes')).text(), 'early', node.name)
      await healed(nodes, WAIT_MS)
      await assertConsistent(clientOf([upgraded]).admin)
    })
  )

test.run()
