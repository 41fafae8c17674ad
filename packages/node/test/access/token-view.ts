/** The quorum reads behind `node.access.tokens`. `cli/test/released-forms.ts` covers its results. */
// limit: 180 s
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { sharedAccessOf } from '../../src/access/shared-access.ts'
import { followSharedTokens, withTokenView } from '../../src/access/token-view.ts'
import { openNodes, shellOf } from '../support/nodes.ts'
import { until } from '../support/peers.ts'
import { scoped } from '../support/scope.ts'

test(
  'an unused view reads the tokens only after a change, or if it could miss a revocation',
  scoped(async (use) => {
    const node = use(await openNodes(1, { create: { open: false, replicas: 1 } })).at(0)
    const { files, buckets, seal, unseal, credentials, closed } = node
    const real = sharedAccessOf(shellOf(node), { files, buckets, seal, open: unseal })
    assert.ok(real)
    let [checks, reads, version] = [0, 0, real.localVersion()]
    const entries = (prefix: string) => {
      reads++
      return real.store.entries(prefix)
    }
    const localVersion = () => {
      checks++
      return version
    }
    const shared = { ...real, localVersion, store: { ...real.store, entries } }
    const { access } = shellOf(node).home
    const view = withTokenView({ access, credentials, shared, ownToken: node.token, closed, refreshMs: 1 })
    const readsInSomeChecks = async (): Promise<number> => {
      const [before, end] = [reads, checks + 3]
      await until(() => checks >= end, 'three further checks')
      return reads - before
    }
    await followSharedTokens(view)
    assert.is(await readsInSomeChecks(), 0, 'without tokens')

    const { id, token } = await credentials.addToken({ may: ['read'] })
    version = real.localVersion()
    assert.is(await readsInSomeChecks(), 1, 'after a change')
    assert.is(await readsInSomeChecks(), 0, 'with an unchanged token')
    version = undefined
    assert.ok((await readsInSomeChecks()) >= 3, 'on a node that hears of no revocation')
    version = real.localVersion()
    assert.is(view.access.tokens.find(token)?.id, id)
    assert.ok((await readsInSomeChecks()) >= 3, 'once it is used')
  })
)

test.run()
