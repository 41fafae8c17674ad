/** The path to Node that a service unit records. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { stableNode } from '../../src/local/stable-node.ts'

const test = suite('stable Node path')

test('a versioned folder is replaced by its link, and a cached Node is copied', () => {
  const of = (path: string, exists = true) =>
    stableNode(path, { home: '/h', cache: '/c', exists: () => exists })
  const brewed = '/opt/homebrew/Cellar/node@22/22.1.0/bin/node'
  assert.equal(of(brewed), { path: '/opt/homebrew/opt/node@22/bin/node' })
  assert.equal(of(brewed, false), { path: brewed })
  assert.equal(of('/snap/node/123/bin/node'), { path: '/snap/node/current/bin/node' })
  assert.equal(of('/c/node-22/bin/node'), { path: '/h/runtime/node', copyFrom: '/c/node-22/bin/node' })
  assert.equal(of('/usr/bin/node'), { path: '/usr/bin/node' })
})

test.run()
