/** Backup states that share their claims: what stays, what is freed, and conversion under interruptions. */
// limit: 300 s
import { cidOf, dagBlocks, keyOf } from '@cairn/blocks'
import { CairnError, groupOfPin, hasOnlyGroupClaims, internalRefKind } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { CairnNode } from '../../src/api/node.ts'
import type { RefRecordView, RefRequest } from '../../src/api/refs.ts'
import { serialQueueByKey } from '../../src/base/serial-queue.ts'
import { recordOfView } from '../../src/claims/trees.ts'
import { createClaimGroups } from '../../src/names/claim-groups.ts'
import { pinLocations } from '../../src/names/pin-lookup.ts'
import { createPins } from '../../src/names/pins.ts'
import { createStateReview } from '../../src/names/state-pins.ts'
import type { Shell } from '../../src/shell/shell.ts'
import { quiet } from '../support/cost.ts'
import { assertConsistent } from '../support/fsck.ts'
import { eventually, type Nodes, openNodes, shellOf } from '../support/nodes.ts'
import { codeOf } from '../support/peers.ts'

const test = suite('claim groups')
const COMMON = 'in every state'
const labelOf = (day: number) => `b@2026-01-0${day}T120000`
const filesOf = (day: number) => [
  { path: 'common', content: COMMON },
  { path: 'sub/own', content: `day ${day}` }
]

const withNodes = (count: number, body: (net: Nodes) => Promise<void>) => async () => {
  const net = await openNodes(count)
  try {
    await body(net)
  } finally {
    await net[Symbol.asyncDispose]()
  }
}

async function store({ client }: CairnNode, day: number): Promise<CID> {
  return (await client.putDir(filesOf(day), { ref: { name: 'b', keep: 0 } })).cid
}

async function backUp(node: CairnNode, day: number): Promise<CID> {
  const root = await store(node, day)
  await node.pin(root, { name: labelOf(day) })
  return root
}

async function refsOf(node: CairnNode) {
  const refs = await shellOf(node).refs.list(undefined, { keys: ['names', 'pins'] })
  return {
    pins: refs.filter(({ metadata }) => metadata.pin === '1'),
    groups: refs.filter(({ name }) => internalRefKind(name) === 'claim-group')
  }
}

/** The number of live claims on a block, on the first node. */
async function claimsOn({ nodes }: Nodes, block: CID | string): Promise<number> {
  const cid = typeof block === 'string' ? cidOf(Buffer.from(block)) : block
  const [head] = await shellOf(nodes[0] as CairnNode).store.heads([keyOf(cid)])
  return head?.claims.filter(({ live }) => live).length ?? 0
}

/** Collects all garbage, and checks that exactly the states of these days are listed and stored. */
async function mustRetain(net: Nodes, days: readonly number[]): Promise<void> {
  await quiet(net.nodes)
  await mustClaim(net, days)
  for (const day of [1, 2, 3, 4, 5].filter((one) => !days.includes(one)))
    assert.is(await claimsOn(net, `day ${day}`), 0, `day ${day}`)
}

async function mustClaim(net: Nodes, days: readonly number[]): Promise<void> {
  const pins = (await net.at(0).pins()).sort((a, b) => `${a.name}`.localeCompare(`${b.name}`))
  assert.equal(
    pins.map(({ name }) => name),
    days.map(labelOf)
  )
  for (const { root } of pins)
    for await (const { cid } of dagBlocks(root, (one) => net.at(0).get(one)))
      assert.ok(await claimsOn(net, cid))
}

/** A node's internals, on which updates of refs fail where `fails` says so. */
function failing(node: CairnNode, fails: (name: string) => boolean): Shell {
  const shell = shellOf(node)
  const check = async (name: string) => {
    if (fails(name)) throw new CairnError('TOO_FEW_REPLICAS', 'interrupted')
  }
  return {
    ...shell,
    log() {},
    refs: { ...shell.refs, set: (name, ...rest) => check(name).then(() => shell.refs.set(name, ...rest)) },
    claims: {
      ...shell.claims,
      releaseReplaced: (ref) => check(ref.name).then(() => shell.claims.releaseReplaced(ref))
    }
  }
}

function review(own: Shell, siblings: readonly Shell[] = []): Promise<void> {
  const stateOf = (shell: Shell) => ({
    shell,
    locations: pinLocations(shell),
    groups: createClaimGroups(shell),
    serial: serialQueueByKey()
  })
  return createStateReview(stateOf(own), () => siblings.map(stateOf), 0)()
}

test(
  'states from any node share one claim, outlive their name, and are freed one by one',
  withNodes(3, async (net) => {
    const { nodes } = net
    const roots: CID[] = []
    for (const [i, node] of nodes.entries()) {
      roots.push((await node.client.putDir(filesOf(i + 1), { ref: { name: `staged${i}` } })).cid)
    }
    await Promise.all(nodes.map((node, i) => node.pin(roots[i] as CID, { name: labelOf(i + 1) })))
    for (const i of nodes.keys()) await net.at(0).client.refs.rm(`staged${i}`)
    await mustRetain(net, [1, 2, 3])
    assert.is(await claimsOn(net, COMMON), 1)
    const [pin] = await net.at(0).pins()
    assert.equal([pin?.blocks, pin?.bytes], [4, COMMON.length + 'day 1'.length])

    const { name = '', owner } = (await refsOf(net.at(0))).groups[0] ?? {}
    const listed = [
      await net.at(0).refs.list(),
      await net.at(0).buckets.list(),
      (await net.at(0).usage()).names
    ]
    assert.not.ok(listed.flat().some((one) => one.name === name))
    for (const request of [{ root: undefined }, { root: roots[0] }, { root: 'same', replicas: 1 } as const])
      assert.is(await codeOf(net.at(0).refs.set(name, request, owner)), 'BAD_NAME')

    await Promise.all([net.at(1).unpin(roots[0] as CID), net.at(2).pin(roots[1] as CID, { replicas: 4 })])
    await mustRetain(net, [2, 3])
    await assertConsistent(net.at(0))
    const { groups } = await refsOf(net.at(0))
    assert.equal(groups.map(({ replicas }) => replicas).sort(), [3, 4])
    for (const root of roots.slice(1)) await net.at(0).unpin(root)
    await mustRetain(net, [])
    assert.is(await claimsOn(net, COMMON), 0)
  })
)

test(
  'states with claims of their own are converted, wherever that is interrupted',
  withNodes(1, async (net) => {
    const node = net.at(0)
    // As a backup saves a state without the quorum of its name, and then without that of its group.
    await node.client.putDir(filesOf(1), { name: labelOf(1) })
    const root = await store(node, 2)
    await createPins(failing(node, (name) => internalRefKind(name) === 'claim-group')).pinStored(root, {
      name: labelOf(2)
    })
    await node.client.refs.rm('b')
    const before = JSON.stringify(await node.pins())
    // Each review gets one step further with the first state that is left.
    for (const steps of [1, 2, 2, 3, 1, 2, 2, 3]) {
      let left = steps
      await review(failing(node, () => left-- <= 0))
      await mustClaim(net, [1, 2])
      assert.is(JSON.stringify(await node.pins()), before)
    }
    await mustRetain(net, [1, 2])
    await assertConsistent(node)
    assert.ok((await refsOf(node)).pins.every(({ metadata }) => hasOnlyGroupClaims(metadata)))
    assert.is(await claimsOn(net, COMMON), 1)
    assert.is(await claimsOn(net, (await node.pins()).find((pin) => pin.digests)?.digests as CID), 1)
  })
)

test(
  'a group restores the entries that it has lost, and drops one whose pin never came',
  withNodes(1, async (net) => {
    const node = net.at(0)
    const shell = shellOf(node)
    const first = await backUp(node, 1)
    const [earlier] = (await refsOf(node)).groups
    const { name = '', root } = earlier ?? {}
    await node.pin(root as CID, { name: 'the earlier index' })
    await backUp(node, 2)
    // As after a recovery from a node that had missed the second state.
    await shell.refs.set(name, { root }, shell.claimer, { claimGroup: true })
    await node.unpin(root as CID)
    await node.unpin(first)
    await backUp(node, 3)
    await node.client.refs.rm('b')
    await mustRetain(net, [2, 3])

    await shell.store.delete([keyOf((await refsOf(node)).groups[0]?.root as CID)])
    await backUp(node, 4)
    assert.ok((await refsOf(node)).pins.every((pin) => groupOfPin(pin) === name))

    const pins = createPins(failing(node, (ref) => internalRefKind(ref) !== 'claim-group'))
    assert.is(await codeOf(pins.pinStored(await store(node, 5), { name: labelOf(5) })), 'TOO_FEW_REPLICAS')
    await node.client.refs.rm('b')
    await review(shell)
    await quiet(net.nodes)
    assert.is(await claimsOn(net, 'day 5'), 1, 'its pin may still come')
    const config = { ...shell.core.config, uploadIdleMs: 0 }
    await createClaimGroups({ ...shell, core: { ...shell.core, config } }).reconcile(name)
    await eventually(async () => (await claimsOn(net, 'day 5')) === 0, 'the entry is dropped')
    await mustRetain(net, [2, 3, 4])
  })
)

test(
  "the review removes a sibling's group that has no member left, although its index is lost",
  withNodes(1, async (net) => {
    const node = net.at(0)
    const sibling = shellOf(node)
    const root = await backUp(node, 1)
    await createPins(failing(node, (name) => internalRefKind(name) === 'claim-group')).remove(root)
    await sibling.store.delete([keyOf((await refsOf(node)).groups[0]?.root as CID)])

    await review({ ...sibling, claimer: { ...sibling.claimer, id: sibling.id, shared: false } }, [sibling])
    assert.equal((await refsOf(node)).groups, [])
  })
)

test(
  'a group releases nothing while its index is lost or lacks a member',
  withNodes(1, async (net) => {
    const node = net.at(0)
    const shell = shellOf(node)
    const groupNow = async () => (await refsOf(node)).groups[0] as RefRecordView
    const setGroup = async (request: RefRequest) =>
      shell.refs.set((await groupNow()).name, request, shell.claimer, { claimGroup: true })
    const mustRefuse = async (group: RefRecordView) => {
      const record = recordOfView(shell, group)
      assert.is(await codeOf(shell.claims.releaseRecord(record)), 'NO_PROVIDER')
      await mustClaim(net, [1, 2])
    }
    await backUp(node, 1)
    const earlier = (await groupNow()).root as CID
    await node.pin(earlier, { name: 'the earlier index' })
    await backUp(node, 2)
    await node.client.refs.rm('b')
    const recovered = await setGroup({ root: earlier, recover: true })
    await node.unpin(earlier)
    await mustRefuse(recovered)
    await review(shell)
    await mustRetain(net, [1, 2])

    // The recovery of an earlier release marks the group, and does not rebuild it.
    await shell.store.delete([keyOf((await groupNow()).root as CID)])
    await mustRefuse(await setGroup({ root: 'same', metadata: { damaged: '1' } }))
    await node.buckets.salvage((await refsOf(node)).pins[0]?.name ?? '', {})
    assert.is((await groupNow()).metadata.damaged, undefined)
    await mustRetain(net, [1, 2])
  })
)

test.run()
