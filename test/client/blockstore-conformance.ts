/** `interface-blockstore-tests`, the conformance suite of the IPFS libraries, on both blockstores. */
// beside others
// own process
// limit: 240 s
import { mkdtemp, rm } from 'node:fs/promises'
import { registerHooks } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createClient } from '@cairn/client'
import { cairnBlockstore } from '@cairn/client/blockstore'
import { createNode } from '@cairn/node'
import { blockstoreOf, openStore } from '@cairn/store'
import type { Blockstore } from 'interface-blockstore'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { serveNode } from '../../packages/gateway/test/support/splitting.ts'

// Replaces the one file of aegir that the suite imports. All of aegir would be 1,500 packages.
registerHooks({
  resolve: (specifier, context, next) =>
    next(
      specifier === 'aegir/chai' ? new URL('support/aegir-chai.js', import.meta.url).href : specifier,
      context
    )
})
const { interfaceBlockstoreTests } = await import('interface-blockstore-tests')

const CASES = 18
const CAPACITY_BYTES = 64 * 1024 * 1024

type Step = () => Promise<void>

/** Runs each case on a new store. The suite declares its cases with the globals of Mocha. */
async function passSuite(setup: () => Blockstore | Promise<Blockstore>): Promise<void> {
  const cases: { title: string; steps: Step[] }[] = []
  let group = { title: '', before: [] as Step[] }
  Object.assign(globalThis, {
    describe(title: string, declare: () => void) {
      group = { title, before: [] }
      declare()
    },
    beforeEach: (step: Step) => group.before.push(step),
    afterEach() {}, // it only calls `teardown`
    it: (title: string, step: Step) =>
      cases.push({ title: `${group.title}: ${title}`, steps: [...group.before, step] })
  })
  interfaceBlockstoreTests({ setup, teardown() {} })
  assert.is(cases.length, CASES)
  for (const { title, steps } of cases) {
    for (const step of steps) await step().catch((cause) => assert.unreachable(`${title}: ${cause.stack}`))
  }
}

const conformance = suite('interface-blockstore-tests')

for (const transport of ['over HTTP', 'in process']) {
  conformance(`cairnBlockstore passes ${transport}`, async () => {
    await using resources = new AsyncDisposableStack()
    const node = resources.adopt(await createNode({ home: ':memory:' }), (one) => one.stop())
    const { url } = resources.adopt(await serveNode(node, { onStop: () => {} }), (one) => one.close())
    const client = transport === 'in process' ? node.client : createClient({ url, token: node.token })
    let stores = 0
    await passSuite(() => cairnBlockstore(client, `blocks-${++stores}`))
  })
}

conformance('the blockstore of a local store passes', async () => {
  await using resources = new AsyncDisposableStack()
  await passSuite(async () => {
    const directory = await mkdtemp(join(tmpdir(), 'cairn-blockstore-'))
    resources.defer(() => rm(directory, { recursive: true }))
    const store = await openStore({ directory, capacity: CAPACITY_BYTES })
    return blockstoreOf(resources.adopt(store, (one) => one.close()))
  })
})

conformance.run()
