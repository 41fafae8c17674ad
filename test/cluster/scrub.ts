/** Disk maintenance commands: scrubbing a running node, and rebuilding the index of a stopped one. */
// limit: 180 s
// beside others
import { walkPath } from '@cairn/blocks/fs'
import type { BlockKey } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { flipBlock } from '../../packages/node/test/support/flip.ts'
import { expectCopies, keysToHold, makeTree, putTree, treeOf } from '../support/data.ts'
import { eventually } from '../support/eventually.ts'
import {
  cairn,
  clientOf,
  type Exit,
  healed,
  lastJson,
  met,
  type Node,
  stop,
  withNodes
} from '../support/nodes.ts'

/** Deadline for refetching a few corrupt blocks. */
const REPAIR_MS = 60_000
const HURT = 6

const scrub = suite('cairn scrub and cairn store rebuild')

/** Flips one bit of the block on the disk of a running node. */
async function hurt({ home }: Node, key: BlockKey): Promise<void> {
  assert.ok(await flipBlock(home, key), `${key} is in no segment of ${home}`)
}

const errorOf = ({ stdout }: Exit): { code: string; hint: string } =>
  lastJson(stdout).error as { code: string; hint: string }

scrub(
  'one command finds bit rot on a running node, and the network repairs it',
  withNodes(async (world) => {
    const nodes = await world.network(4, { flags: ['--repair-delay', '1s'] })
    const tree = await treeOf(await makeTree(`${world.folder}/tree`, { mebibytes: 6, small: 60 }))
    const { cid } = await putTree(clientOf(nodes), tree.path)
    await healed(nodes, REPAIR_MS)
    const proof = await cairn(['verify', '--remote', `${cid}`, '--json', '--home', nodes[0]?.home as string])
    const { byProofs, holders } = lastJson(proof.stdout) as {
      byProofs: number[]
      holders: { asked: number; proven: number }[]
    }
    assert.equal([proof.exit, byProofs.slice(0, 3)], [0, [0, 0, 0]], proof.stdout)
    assert.ok(holders.length === 4 && holders.every(({ asked, proven }) => asked > 0 && proven === asked))
    const victim = nodes[3] as Node
    const share = keysToHold(await clientOf(nodes).peers(), victim.id, { keys: tree.keys, n: 3 })
    const turned = share.filter((_, i) => i % Math.floor(share.length / HURT) === 0)
    for (const key of turned) await hurt(victim, key)

    const first = await cairn(['scrub', '--now', '--json', '--home', victim.home])
    const { v: _, ...result } = lastJson(first.stdout)
    const { blocks, damaged, refetched = 0, besides = 0 } = result as Record<string, number>
    // If a stand-in took this node's replica during the put, there are enough copies without refetching.
    const healedAll = [first.exit, damaged, refetched + besides]
    assert.equal(healedAll, [0, turned.length, turned.length], first.stdout)
    assert.ok((blocks as number) >= share.length, 'all of the disk was read')
    const again = await cairn(['scrub', '--now', '--home', victim.home])
    assert.match(again.stdout, /blocks \(.*\) read, no damage found/)
    const status = await cairn(['status', '--home', victim.home])
    const since = `${turned.length} damaged copies found since the start`
    assert.match(
      status.stdout,
      new RegExp(`scrub +100 % verified in the last 7 days, oldest check .* ago; ${since}`)
    )

    await healed(nodes, REPAIR_MS)
    const other = nodes[2] as Node
    const theirs = keysToHold(await clientOf(nodes).peers(), other.id, { keys: tree.keys, n: 3 })
    const more = theirs.slice(0, 2)
    for (const key of more) await hurt(other, key)
    const everywhere = await cairn(['scrub', '--network', '--json', '--home', victim.home])
    const {
      members,
      damaged: found,
      refetched: back
    } = lastJson(everywhere.stdout) as Record<string, unknown>
    assert.equal([everywhere.exit, found, back], [0, more.length, more.length], everywhere.stdout)
    const output = (members as { peer: string; state: string; damaged: number }[]).map((member) => {
      return [member.peer, member.state, member.damaged]
    })
    const expected = nodes.map(({ id }) => [id, 'done', id === other.id ? more.length : 0])
    assert.equal(output.sort(), expected.sort())
    const history = await eventually('both are noted', REPAIR_MS, async (report) => {
      const { stdout } = await cairn(['scrub', '--home', other.home])
      report(stdout)
      return /2 damaged copies found in total, 2 repaired/.test(stdout) ? stdout : undefined
    })
    assert.is(history.match(/damaged, found .* ago, replaced after/g)?.length, 2)

    await stop(nodes)
    const idle = await cairn(['scrub', '--now', '--json', '--home', victim.home])
    assert.equal([idle.exit, errorOf(idle).code], [3, 'UNREACHABLE'], 'no node, no scrub')
    await expectCopies(
      nodes.map(({ home }) => home),
      tree.keys,
      3
    )
  })
)

scrub(
  'the index of a stopped node is rebuilt, and that of a running node is left alone',
  withNodes(async (world) => {
    const node = await world.start('n1')
    const path = await makeTree(`${world.folder}/tree`, { mebibytes: 3, small: 20 })
    const { cid } = await clientOf([node]).putDir(walkPath(path), { ack: 'one' })
    const { blocks } = (await clientOf([node]).status()).usage
    const busy = await cairn(['store', 'rebuild', '--json', '--home', node.home])
    assert.equal([busy.exit, errorOf(busy).code], [1, 'LOCKED'])
    assert.match(errorOf(busy).hint, `cairn --home ${node.home} stop`)
    await stop([node])
    const made = await cairn(['store', 'rebuild', '--json', '--home', node.home])
    assert.equal([made.exit, lastJson(made.stdout).blocks], [0, blocks], made.stdout)
    const nowhere = await cairn(['store', 'rebuild', '--json', '--home', world.folder])
    assert.equal([nowhere.exit, errorOf(nowhere).code], [4, 'NOT_FOUND'])
    const again = await world.restart(node)
    await met([again])
    for await (const entry of clientOf([again]).content.getTree(cid)) {
      if (entry.type === 'file') for await (const _ of entry.content);
    }
  })
)

scrub.run()
