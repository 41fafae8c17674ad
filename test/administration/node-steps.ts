/** Steps that administer nodes, their disks and their credentials. */

import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { EXIT } from '../../packages/cli/test/support/internals.ts'
import { eventually } from '../../packages/node/test/support/nodes.ts'
import { operatorOf, type Steps } from './operator.ts'

export const NODE_STEPS: Steps = {
  async maintenance({ retry, run }) {
    await retry('gc --now')
    await run('scrub --now')
    await run('fsck --repair')
  },
  async disks({ network, run }) {
    const path = join(network.folder, 'disk')
    await mkdir(path)
    await run(`disk add ${path}:512MB`)
    await run(`disk drain ${path}`)
  },
  async credentials({ retry, remove, run }) {
    const token = JSON.parse(await run('token add --may put --json'))
    await remove(`token rm ${token.id}`)
    const key = JSON.parse(await run('s3 keys add --no-private --json'))
    await retry(`s3 keys label ${key.id} app`)
    await run(`s3 keys make-private ${key.id}`)
    await remove(`s3 keys rm ${key.id}`)
    await run('s3 keys import IMPORTEDKEY000000000', { stdin: 'a-secret-of-forty-characters-00000000000' })
    await retry('origin add https://example.org')
    await remove('origin rm https://example.org')
  },
  async 'local settings'({ client, network, node, run, request }) {
    for (const rate of ['100MB/s', 'none']) await run(`lent --upload-rate ${rate}`)
    await run('config init', { home: join(network.folder, 'new-user') })
    const [, code] = /sign-in=([\w-]+)/.exec(await run('open --no-browser')) ?? []
    await request('POST', '/v1/sign-in', { code })
    await request('POST', '/v1/wrapping-key', {})
    const { cid } = await client.put('unwanted'.repeat(30))
    await client.pins.rm(cid)
    await run(`refuse ${cid}`)
    await run(`refuse ${cid} --undo`)
    // A private network has no leases.
    for (const line of ['key renew', `key adopt ${node.id}`]) await run(line, { exits: [EXIT.usage] })
  },
  async invites({ run }) {
    await run('invite --once')
    await run('invite --revoke --yes')
  },
  async 'a node joins and leaves'(operator) {
    const guest = operatorOf(operator, await operator.network.join(), operator.random)
    await guest.run('leave')
    await guest.node.closed
  },
  async 'a node joins, stops and is removed'(operator) {
    const { network, run, random } = operator
    const guest = operatorOf(operator, await network.join(), random)
    const { id } = guest.node
    await guest.run('stop')
    await guest.node.closed
    await run('store rebuild', { home: guest.home })
    const isOffline = async () =>
      network.servers.every(({ node }) => node.peers().find((peer) => peer.id === id)?.state === 'dead')
    await eventually(isOffline, 'the node is offline')
    await run(`forget ${id}`)
    await run(`expel ${id} --yes`)
  }
}
