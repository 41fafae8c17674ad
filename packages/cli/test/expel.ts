// limit: 120 s
/** What `cairn expel` and the options of `cairn invite` print. */
import { createNode, parseInvite } from '@cairn/node'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { jsonLines } from './support/run.ts'
import { inScope } from './support/scope.ts'

const expel = suite('expel')

expel('expel lists the nodes that stay and the S3 keys that the expelled one knew', async () => {
  await inScope(async ({ cairn, node }) => {
    const addKey = async () => jsonLines((await cairn('s3', 'keys', 'add', '--json')).stdout)[0]?.id as string
    const known = await addKey()
    const invite = (await cairn('invite', '--once', '--expires', '1h')).stdout
    const join = (name: string, using: string) => createNode({ home: ':memory:', name, join: using })
    const others = [await join('stolen', invite)]
    try {
      others.push(await join('third', node.invite()))
      const { stdout, stderr } = await cairn('expel', 'stolen')
      assert.match(stdout, /^Expelled stolen \(12D3\w+\) and replaced the network secret/, stderr)
      assert.match(stdout, /These nodes stay.* third/)
      assert.match(stdout, `\n  ${known}`)
      await addKey()
      const [again] = jsonLines((await cairn('expel', 'stolen', '--json')).stdout)
      assert.equal(again?.s3Keys, [{ id: known, private: false }])
      assert.is(parseInvite(node.invite({ lifetimeMs: Infinity })).secret, undefined)
      assert.match((await cairn('network', 'peers')).stderr, 'this network is private')
      await others[1]?.stop()
      const refused = await cairn('invite', '--revoke')
      assert.match(refused.stderr, /must be confirmed: only 1 of the 2 .*third.* locked out.*--yes/s)
      assert.is(refused.exit, 2)
      assert.match((await cairn('invite', '--revoke', '--yes')).stdout, /^Replaced the network secret/)
    } finally {
      await Promise.all(others.map((other) => other.stop()))
    }
  })
})

expel('an open network has no secret to replace, and no limited invites', async () => {
  await inScope(
    async ({ cairn }) => {
      for (const args of [
        ['expel', 'any'],
        ['invite', '--revoke'],
        ['invite', '--once']
      ]) {
        assert.match((await cairn(...args)).stderr, 'this network has no secret')
      }
      assert.is((await cairn('invite')).exit, 0)
    },
    { open: true, replicas: 1 }
  )
})

expel.run()
