/** The manual's failover, several URLs with one token, while the node that issued the token is killed. */
// limit: 240 s
// beside others
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createClient } from '@cairn/client'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { eventually } from '../support/eventually.ts'
import { cairn, clientOf, healed, kill, lastJson, MEET_MS, type Node, withNodes } from '../support/nodes.ts'

const failover = suite('failover')

failover(
  "a node's own token, a restricted token and a sign-in work on the other nodes after it is killed",
  withNodes(async (world) => {
    const nodes = await world.network(3)
    const [first, second] = nodes as [Node, Node]
    const urls = nodes.map(({ url }) => url)
    const restricted = await clientOf([first]).admin.tokens.add({ may: ['read', 'put'] })
    const code = (await clientOf([first]).admin.page()).split('#sign-in=')[1]
    const signedIn = await fetch(`${second.url}/v1/sign-in`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ code })
    })
    const { token: browser } = (await signedIn.json()) as { token: string }
    await healed(nodes, MEET_MS)
    await kill([first])

    for (const token of [first.token, restricted.token, browser]) {
      const client = createClient({ urls, token, direct: false })
      const { cid } = await client.put(token, { replicas: 2 })
      assert.is(await (await client.get(cid)).text(), token)
    }
    const file = join(world.folder, 'file')
    await writeFile(file, 'text')
    const where = ['--home', join(world.folder, 'none'), ...urls.flatMap((url) => ['--node', url]), '--json']
    const run = async (token: string, ...args: string[]) => {
      const { exit, stdout, stderr } = await cairn([...args, ...where], { env: { CAIRN_TOKEN: token } })
      assert.is(exit, 0, stdout + stderr)
      return lastJson(stdout)
    }
    assert.ok((await run(restricted.token, 'put', file, '--replicas', '2')).cid)
    await run(first.token, 'token', 'rm', restricted.id)
    for (const url of urls.slice(1)) {
      const headers = { authorization: `Bearer ${restricted.token}` }
      await eventually(`${url} refuses the revoked token`, MEET_MS, async () => {
        const response = await fetch(`${url}/v1/token`, { headers })
        await response.text()
        return response.status === 401 || undefined
      })
    }
  })
)

failover.run()
