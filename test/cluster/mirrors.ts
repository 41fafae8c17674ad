/**
 * Mirror failover with real nodes. The primary and all holders are killed, and the mirror is promoted and
 * written to on its own. After the others return, the old and new names each keep exactly their own data.
 */
// limit: 360 s
// beside others
import { rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { makeTree, treeOf } from '../support/data.ts'
import { eventually } from '../support/eventually.ts'
import {
  cairn,
  clientOf,
  healed,
  kill,
  lastJson,
  met,
  type Node,
  signal,
  withNodes
} from '../support/nodes.ts'

const mirrors = suite('mirrors and promotion')
const COMPLETE_MS = 60_000

interface Promotion {
  ref: { owner: string; sequence: number; electorate: object[]; metadata: Record<string, string> }
  from: {
    owner: string
    root: string
    sequence: number
    behind: { updates: number; beyond: { sequence: number }[] }
  }
}

/** A directory's root CID, computed locally. */
const rootOf = async (path: string) => `${(await treeOf(path)).root}`

mirrors(
  'with all other nodes killed, a promoted mirror serves writes and reads; then the others return',
  withNodes(async ({ folder, network, restart }) => {
    const nodes = await network(4, { flags: ['--repair-delay', '1s'] })
    const [one, two, three, mirror] = nodes as [Node, Node, Node, Node]
    const at = (node: Node) => ['--home', node.home]
    const path = join(folder, 'photos')
    await makeTree(path, { mebibytes: 3, small: 40 })
    const put = await cairn([...at(one), '--json', 'put', path, '--name', 'photos'])
    assert.is(put.exit, 0, put.stderr)
    const { owner } = lastJson(put.stdout).ref as { owner: string }
    const added = await cairn([...at(mirror), '--json', 'mirror', 'add', 'photos', '--lag', '1s', '--wait'])
    assert.is(added.exit, 0, added.stderr)
    assert.is((lastJson(added.stdout).whole as { sequence: number }).sequence, 1)
    const metrics = await (await fetch(`${mirror.url}/metrics`)).text()
    const of = `{owner="${owner}",name="photos"}`
    assert.ok(metrics.includes(`\ncairn_mirror_updates_behind${of} 0\n`), metrics)
    // Under load it may act as a stand-in, and then receives the blocks by push before it mirrors them.
    assert.match(metrics, /\ncairn_received_bytes_total\{way="(pushed|fetched)"\} [1-9]/)

    const willing = await cairn([...at(two), 'mirror', 'add', 'photos', '--auto'])
    assert.is(willing.stdout, 'photos  will be mirrored when it is read heavily\n', willing.stderr)
    assert.match((await cairn([...at(two), 'mirror', 'ls'])).stdout, /waiting for read demand/)

    signal([mirror], 'SIGSTOP') // the mirror misses the primary's next update
    const later = join(folder, 'later')
    // The mirror holds 3 in 4 slots, and on waking reads what was sent to it. It must lack some blocks.
    await makeTree(later, { mebibytes: 1, small: 80, seed: 7 })
    const second = await cairn([...at(one), '--json', 'put', later, '--name', 'photos'])
    assert.is(second.exit, 0, second.stderr)
    await kill([one, two, three])
    signal([mirror], 'SIGCONT')

    const startedMs = performance.now()
    const promoted = await cairn([...at(mirror), '--json', 'mirror', 'promote', 'photos'])
    assert.is(promoted.exit, 0, promoted.stderr + promoted.stdout)
    console.log(`promoted after ${Math.round(performance.now() - startedMs)} ms`)
    const { ref, from } = lastJson(promoted.stdout) as unknown as Promotion
    assert.equal([ref.owner, ref.sequence, ref.electorate.length], [mirror.id, 1, 1])
    // A change of voters takes a sequence number too, so the states are identified by their roots.
    assert.equal([from.owner, from.root], [owner, await rootOf(path)])
    assert.is(ref.metadata['promoted.owner'], owner)
    assert.is(ref.metadata['promoted.at'], `0.${from.sequence}`)
    const { updates, beyond } = from.behind
    assert.is(beyond.length, updates, 'every known later update is listed')
    assert.ok(beyond.every(({ sequence }) => sequence > from.sequence))
    assert.match((await cairn([...at(mirror), 'mirror', 'ls'])).stderr, /No mirrors on this node/)

    await writeFile(join(path, 'written.txt'), 'during the outage')
    const written = await cairn([...at(mirror), '--json', 'put', path, '--name', 'photos', '--ack', 'one'])
    assert.ok(written.exit === 0 || written.exit === 6, written.stderr)
    // The sequence continues. A reconfiguration that adds the second node as a voter may have raised it.
    assert.ok((lastJson(written.stdout).ref as { sequence: number }).sequence >= 2)
    console.log(`written to after ${Math.round(performance.now() - startedMs)} ms`)
    const out = join(folder, 'out')
    const got = await cairn([...at(mirror), 'get', 'photos', '-o', out])
    assert.is(got.exit, 0, got.stderr)
    assert.is(await rootOf(out), await rootOf(path))
    assert.is((await cairn([...at(mirror), 'sums', 'photos@1'])).exit, 0, 'the digests are there, too')

    const back = [mirror]
    for (const node of [one, two, three]) back.push(await restart(node))
    await met(back, 90_000)
    for (const node of [back[1] as Node, mirror]) {
      const [old, own] = [join(folder, `old-${node.name}`), join(folder, `own-${node.name}`)]
      await eventually(`${node.name} reads both names`, COMPLETE_MS, async () => {
        for (const out of [old, own]) await rm(out, { recursive: true, force: true })
        const first = await cairn([...at(node), 'get', `${one.id}/photos`, '-o', old])
        const other = await cairn([...at(node), 'get', `${mirror.id}/photos`, '-o', own])
        if (first.exit !== 0 || other.exit !== 0) return undefined
        // The old name has its acknowledged data, and the new name has what was written to it.
        const same = (await rootOf(old)) === (await rootOf(later))
        return same && (await rootOf(own)) === (await rootOf(path)) ? true : undefined
      })
    }
    await healed(back, 90_000)
    const shared = await cairn([...at(mirror), '--json', 'ref', 'share', 'photos'])
    assert.is(shared.exit, 0, shared.stderr)
    assert.is((lastJson(shared.stdout).electorate as object[]).length, 3)
    const client = clientOf([back[1] as Node])
    const known = await client.refs.get('photos', { owner: mirror.id, latest: true })
    assert.equal([known.sequence, known.metadata['promoted.owner']], [3, owner])
    assert.is(known.metadata.alone, undefined)
  })
)

mirrors(
  "with all other nodes killed, a mirror's data becomes a new network that another node joins",
  withNodes(async ({ folder, network, start }) => {
    const [one, mirror] = (await network(2)) as [Node, Node]
    const path = join(folder, 'photos')
    await makeTree(path, { mebibytes: 3, small: 10 })
    const put = await cairn(['--home', one.home, '--json', 'put', path, '--name', 'photos'])
    assert.is(put.exit, 6, `two copies of three: ${put.stderr}`)
    const at = ['--home', mirror.home]
    const added = await cairn([...at, 'mirror', 'add', 'photos', '--lag', '1s', '--wait'])
    assert.is(added.exit, 0, added.stderr)
    const nothing = `${one.id}/photo`
    const misspelt = await cairn([...at, 'mirror', 'add', nothing, '--wait'])
    assert.is(misspelt.exit, 4, misspelt.stderr)
    assert.is((await cairn([...at, 'mirror', 'rm', nothing])).exit, 0)
    await kill([one])
    const home = join(folder, 'apart')
    const apart = ['--json', 'mirror', 'promote', 'photos', '--network', 'new', '--to']
    const used = await cairn([...at, ...apart, one.home])
    assert.is(used.exit, 2, 'a home in use is left alone')
    const made = await cairn([...at, ...apart, home])
    assert.is(made.exit, 0, made.stderr)
    const { network: id, ref } = lastJson(made.stdout) as { network: string; ref: Record<string, unknown> }
    assert.is((ref.metadata as Record<string, string>)['split.name'], 'photos')
    assert.match((await cairn([...at, 'mirror', 'ls'])).stdout, /following/)
    await kill([mirror])
    const first = await start('apart')
    const invited = await cairn(['--home', home, '--json', 'invite'])
    const second = await start('joined', { join: String(lastJson(invited.stdout).invite) })
    await met([first, second])
    const ready = second.events.find(({ event }) => event === 'ready')
    assert.is((ready?.network as { id: string } | undefined)?.id, id)
    const out = join(folder, 'out')
    const got = await cairn(['--home', second.home, 'get', `${first.id}/photos`, '-o', out])
    assert.is(got.exit, 0, got.stderr)
    const sums = await cairn(['--home', home, 'sums', 'photos'])
    assert.is(sums.exit, 0, sums.stderr)
    assert.is(
      (await cairn(['--home', home, 'pin', 'ls'])).stderr,
      `Nothing is pinned yet. Add data: cairn --home ${home} put PATH\n`
    )
    assert.is(await rootOf(out), await rootOf(path))
    const written = await cairn(['--home', home, '--json', 'put', out, '--name', 'photos'])
    assert.ok(written.exit === 0 || written.exit === 6, written.stderr)
    // The sequence continues. A reconfiguration that adds the second node as a voter may have raised it.
    assert.ok((lastJson(written.stdout).ref as { sequence: number }).sequence >= 2)
  })
)

mirrors.run()
