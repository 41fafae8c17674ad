/**
 * The IPFS blockstore conformance suite, run against Cairn's store. It needs 100 packages,
 * so it is installed separately with `npm ci` in this directory. test/store/blockstore.ts runs it.
 */
import { mkdtemp, rm } from 'node:fs/promises'
import { registerHooks } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { blockstoreOf, openStore } from '../../../packages/store/src/index.ts'

// Replaces the one file of aegir that the suite imports. All of aegir would be 1,500 packages.
registerHooks({
  resolve: (specifier, context, next) =>
    specifier === 'aegir/chai'
      ? next('./chai.js', { ...context, parentURL: import.meta.url })
      : next(specifier, context)
})
const { interfaceBlockstoreTests } = await import('interface-blockstore-tests')

const CAPACITY_BYTES = 64 * 1024 * 1024

describe('the store on a disk', () => {
  const open = new Map()
  interfaceBlockstoreTests({
    async setup() {
      const directory = await mkdtemp(join(tmpdir(), 'cairn-blockstore-'))
      const store = await openStore({ directory, capacity: CAPACITY_BYTES })
      const blockstore = blockstoreOf(store)
      open.set(blockstore, async () => {
        await store.close()
        await rm(directory, { recursive: true })
      })
      return blockstore
    },
    async teardown(blockstore) {
      await open.get(blockstore)?.()
    }
  })
})
