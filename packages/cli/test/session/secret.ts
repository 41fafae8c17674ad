import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { ownSecret, secretsOf } from '../../src/session/secret.ts'
import { inTempFolder } from '../support/run.ts'

const secrets = suite('secrets of a node')

secrets('a cluster node also uses the key of the cluster; other nodes only their own', () =>
  inTempFolder(async (home) => {
    const node = join(home, 'cluster', 'n2')
    const secretsNow = secretsOf(node)
    assert.equal(await secretsNow(), [])
    const shared = (await ownSecret(home)).secret
    assert.equal(await secretsNow(), [shared])
    const own = (await ownSecret(node)).secret
    assert.equal(await secretsNow(), [own, shared])
    assert.equal(await secretsOf(join(home, 'nodes', 'n2'))(), [])
  })
)

secrets.run()
