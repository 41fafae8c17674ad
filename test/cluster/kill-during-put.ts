/**
 * A node is killed during a put. The put either achieves the durability it reports, or reports the failure.
 */
// limit: 300 s
// release only
// beside others

import type { Put, PutResult } from '@cairn/client'
import { CairnError } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { expectCopies, makeTree, putTree, type Tree, treeOf } from '../support/data.ts'
import { clientOf, healed, kill, met, type Node, stop, withNodes } from '../support/nodes.ts'

const MEBIBYTES = 32
const SMALL_FILES = 100
/** Bytes confirmed before the kill, so that it happens mid-transfer. */
const CONFIRMED_BYTES = 6 * 1024 * 1024
/** Deadline for re-replicating a killed node's blocks. A few seconds on an idle machine. */
const REPAIR_MS = 120_000

const puts = suite('put during a kill')

const homesOf = (nodes: readonly Node[]): string[] => nodes.map(({ home }) => home)

/** Kills the nodes once part of the put is confirmed. Returns false if the put finished first. */
async function killDuring(put: Put, victims: readonly Node[]): Promise<boolean> {
  for await (const { bytes, replicas } of put.progress()) {
    if (bytes * Math.min(1, replicas) < CONFIRMED_BYTES) continue
    await kill(victims)
    return true
  }
  return false
}

async function outcomeOf(put: Put): Promise<PutResult | CairnError> {
  try {
    return await put
  } catch (error) {
    if (CairnError.is(error)) return error
    throw error
  }
}

/** Checks the put's reported outcome against the disks of all nodes, including the killed one. */
async function checkTruth(
  outcome: PutResult | CairnError,
  tree: Tree,
  nodes: readonly Node[]
): Promise<void> {
  if (outcome instanceof Error) {
    assert.is(outcome.code, 'TOO_FEW_REPLICAS', outcome.message)
    assert.match(outcome.message, /block/, 'it says which blocks are short')
    assert.ok(outcome.hint, 'it says what to do')
    return
  }
  assert.is(outcome.cid.toString(), tree.root.toString())
  if (outcome.replicas < outcome.wanted) assert.ok(outcome.short.length > 0, 'it names blocks that are short')
  await expectCopies(homesOf(nodes), tree.keys, outcome.replicas)
}

async function putAndKill(
  { folder, network }: { folder: string; network(n: number, options: object): Promise<Node[]> },
  { members, victim }: { members: number; victim: number }
): Promise<{ outcome: PutResult | CairnError; tree: Tree; nodes: Node[]; survivors: Node[] }> {
  const tree = await treeOf(await makeTree(`${folder}/tree`, { mebibytes: MEBIBYTES, small: SMALL_FILES }))
  const nodes = await network(members, { flags: ['--repair-delay', '1s'] })
  const victims = [nodes[victim] as Node]
  const survivors = nodes.filter((node) => !victims.includes(node))
  const put = putTree(clientOf(nodes), tree.path)
  assert.ok(await killDuring(put, victims), 'the kill came while the put was under way')
  const outcome = await outcomeOf(put)
  const shown =
    outcome instanceof Error ? outcome.message : `${outcome.replicas} of ${outcome.wanted} receipts`
  console.log(`of ${members}, n${victim + 1} was killed during a put: ${shown}`)
  await met(survivors)
  return { outcome, tree, nodes, survivors }
}

for (const [what, victim] of [
  ['a holder dies: another node stands in, and all three receipts are backed by data', 3],
  ['the coordinator dies: the client fails over to the next node', 0]
] as const) {
  puts(
    what,
    withNodes(async (world) => {
      const { outcome, tree, nodes, survivors } = await putAndKill(world, { members: 4, victim })
      assert.not.ok(outcome instanceof Error, String(outcome))
      await healed(survivors, REPAIR_MS)
      await stop(survivors)
      await checkTruth(outcome, tree, nodes)
      await expectCopies(homesOf(survivors), tree.keys, 3)
    })
  )
}

puts(
  'no stand-in is left: the put reports the under-replicated blocks accurately',
  withNodes(async (world) => {
    const { outcome, tree, nodes, survivors } = await putAndKill(world, { members: 3, victim: 2 })
    if (!(outcome instanceof Error)) assert.ok(outcome.replicas < 3, 'three receipts of two members')
    await stop(survivors)
    await checkTruth(outcome, tree, nodes)
    if (!(outcome instanceof Error)) await expectCopies(homesOf(survivors), tree.keys, 2)
  })
)

puts.run()
