/**
 * Simultaneous loss of two of five nodes. With three replicas no data is lost and no read fails. With two
 * replicas, exactly the data that `cairn whatif` predicted is lost.
 */
// limit: 360 s
// beside others
import { randomBytes } from 'node:crypto'
import { dirname } from 'node:path'
import { CairnError } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { overAndOver } from '../../packages/node/test/support/rounds.ts'
import { expectCopies, makeTree, putTree, readAll, treeOf } from '../support/data.ts'
import { eventually, SLOW_POLL_MS } from '../support/eventually.ts'
import {
  cairn,
  clientOf,
  healed,
  kill,
  lastJson,
  met,
  type Node,
  signal,
  stop,
  withNodes
} from '../support/nodes.ts'

/** Deadline for re-replicating two nodes' blocks. A few seconds on an idle machine. */
const REPAIR_MS = 120_000
const MEBIBYTES = 6
const SMALL_FILES = 150

/** Number of files with two replicas. The two killed nodes hold both replicas of one block in ten. */
const FRAIL_FILES = 60
const MIRRORED_FILES = 60

const loss = suite('loss')

/** Puts half of the files while a node is stopped, so that a stand-in keeps a surplus replica. */
async function putFrail(nodes: readonly Node[], stopped: Node): Promise<CID[]> {
  const client = clientOf(nodes.filter((node) => node !== stopped))
  const put = (i: number) => client.put(randomBytes(1_000), { name: `frail-${i}`, replicas: 2, digests: [] })
  const some = async (from: number, count: number) =>
    (await Promise.all(Array.from({ length: count }, (_, i) => put(from + i)))).map(({ cid }) => cid)
  const first = await some(0, FRAIL_FILES / 2)
  signal([stopped], 'SIGSTOP')
  try {
    return [...first, ...(await some(first.length, FRAIL_FILES / 2))]
  } finally {
    signal([stopped], 'SIGCONT')
  }
}

/** Stores a tree with two replicas and a third copy on a mirror, which is never killed. */
async function mirrored(folder: string, nodes: readonly Node[], mirror: Node): Promise<CID> {
  const path = await makeTree(`${folder}/mirrored`, { mebibytes: 1, small: MIRRORED_FILES })
  const name = ['--name', 'mirrored', '--replicas', '2']
  const put = await cairn(['put', path, ...name, '--json', '--home', nodes[0]?.home as string])
  assert.is(put.exit, 0, put.stderr)
  const added = await cairn(['mirror', 'add', 'mirrored', '--lag', '1s', '--wait', '--home', mirror.home])
  assert.is(added.exit, 0, added.stderr)
  return (await treeOf(path)).root
}

/** The CIDs that `cairn whatif` predicts would be lost, once the summaries include the recent puts. */
function supposed(nodes: readonly Node[], victims: readonly Node[]): Promise<Set<string>> {
  const lose = victims.map(({ id }) => `node:${id}`).join()
  const urls = nodes.flatMap(({ url }) => ['--node', url])
  return eventually('as much would be lost in all as by root', REPAIR_MS, async (report) => {
    const { stdout, exit } = await cairn(['whatif', '--lose', lose, '--json', ...urls])
    const { network, affected } = lastJson(stdout) as unknown as {
      network: { byCopies: number[] }
      affected: { root: string; verdict: string; lost: string[]; blocks: number; byCopies: number[] }[]
    }
    const lost = affected.filter(({ verdict }) => verdict === 'lost')
    report(`${network.byCopies[0]} in all, and ${lost.length} by root`)
    if (network.byCopies[0] !== lost.length) return undefined
    assert.is(exit, lost.length > 0 ? 7 : 6, 'the tree would have fewer copies in any case')
    for (const { root, lost: none, byCopies } of lost) assert.equal([none, byCopies[0]], [[root], 1])
    return new Set(lost.map(({ root }) => root))
  })
}

async function unreadable(nodes: readonly Node[], cids: readonly CID[]): Promise<Set<string>> {
  const client = clientOf(nodes)
  const gone = await Promise.all(
    cids.map(async (cid) => {
      const code = await client.getBlock(cid).then(
        () => '',
        (error: unknown) => (CairnError.is(error) ? error.code : String(error))
      )
      assert.ok(code === '' || code === 'NO_PROVIDER', code)
      return code === '' ? [] : [cid.toString()]
    })
  )
  return new Set(gone.flat())
}

/** Waits until nothing is left to repair, and every node reports this many lost blocks. */
async function repaired(nodes: readonly Node[], lost: number): Promise<void> {
  const expected = lost > 0 ? 'lost' : 'healthy'
  for (const node of nodes) {
    const check = async (report: (seen: string) => void) => {
      const { verdict, reason, repairing, byCopies } = await clientOf([node]).status()
      report(`${verdict}, with ${byCopies[0]} lost: ${reason}`)
      return (verdict === expected && repairing.blocks === 0 && byCopies[0] === lost) || undefined
    }
    await eventually(`${node.name} reports ${lost} lost blocks`, REPAIR_MS, check, SLOW_POLL_MS)
  }
}

async function loseTwo(nodes: readonly Node[], pair: readonly number[], path: string): Promise<Node[]> {
  const tree = await treeOf(path)
  const put = await putTree(clientOf(nodes), path)
  assert.is(put.cid.toString(), tree.root.toString())
  assert.is(put.replicas, 3, 'receipts of three members for every block')
  const victims = pair.map((k) => nodes[k] as Node)
  const frail = await putFrail(nodes, victims[0] as Node)
  await met(nodes)
  const extra = await mirrored(dirname(path), nodes, nodes.find((node) => !victims.includes(node)) as Node)
  await healed(nodes, REPAIR_MS) // wait until every summary includes the recent puts
  const toBeLost = await supposed(nodes, victims)
  const survivors = nodes.filter((node) => !victims.includes(node))
  const reading = overAndOver(async () => {
    assert.is(await readAll(clientOf(survivors), tree.root), put.size)
  })
  await kill(victims)
  const killedMs = performance.now()
  await met(survivors)
  const detectedS = (performance.now() - killedMs) / 1_000
  await repaired(survivors, toBeLost.size)
  const healedS = (performance.now() - killedMs) / 1_000
  const lost = await unreadable(survivors, frail)
  assert.equal([...lost].sort(), [...toBeLost].sort(), 'what was said would be lost, and nothing else')
  const { done, errors } = await reading.end()
  assert.equal(errors, [], 'reads through the others while two are gone')
  assert.ok(done > 0, 'it was read at least once')
  assert.ok((await readAll(clientOf(survivors), extra)) > 0, 'what a mirror has is there')
  console.log(
    `n${pair.map((k) => k + 1).join(' and n')} killed: known to all others after ` +
      `${detectedS.toFixed(1)} s, healed after ${healedS.toFixed(1)} s; read ${done} times meanwhile; ` +
      `${lost.size} of ${FRAIL_FILES} files with two copies lost, as foretold`
  )
  await stop(survivors)
  await expectCopies(
    survivors.map(({ home }) => home),
    tree.keys,
    3
  )
  return survivors
}

loss(
  'with two of five nodes killed, reads continue and the disks return to three replicas',
  withNodes(async ({ folder, network }) => {
    const path = await makeTree(`${folder}/tree`, { mebibytes: MEBIBYTES, small: SMALL_FILES })
    const nodes = await network(5, { flags: ['--repair-delay', '1s'] })
    await loseTwo(nodes, [1, 3], path)
  })
)

loss.run()
