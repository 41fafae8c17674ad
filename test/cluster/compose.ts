// limit: 240 s
/** Real nodes with the API flags of `container/compose.yaml`, whose service names resolve to loopback. */
// beside others
// own process
import dns from 'node:dns'
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createClient } from '@cairn/client'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { ROOT } from '../structure/tree.ts'
import { eventually } from '../support/eventually.ts'
import { cairn, kill, MEET_MS, type Node, withNodes } from '../support/nodes.ts'

const compose = await readFile(join(ROOT, 'container', 'compose.yaml'), 'utf8')

/** The flags of each service that concern the HTTP API. */
const API_FLAGS = [...compose.matchAll(/^ {4}command: .*/gm)].map(
  ([line]) => line.match(/--host\w*=[\w.]+/g) ?? []
)

const { lookup } = dns
Object.assign(dns, { lookup: (_host: string, ...rest: [never, never]) => lookup('127.0.0.1', ...rest) })

async function output({ home }: Node, ...args: string[]): Promise<string> {
  const { exit, stdout, stderr } = await cairn(['--home', home, '--quiet', ...args])
  assert.is(exit, 0, stderr)
  return stdout.trim()
}

test(
  'the URL and the token of the Compose file work, also after their node has died',
  withNodes(async (world) => {
    const [first = [], ...others] = API_FLAGS
    const one = await world.start('one', { flags: first })
    const invite = await output(one, 'invite')
    await Promise.all(others.map((flags, i) => world.start(`n${i}`, { join: invite, flags })))
    const [, tokenCommand = ''] = /--quiet (token add .*)\)/.exec(compose) ?? []
    const token = await output(one, ...tokenCommand.split(' '))
    assert.match(compose, `http://${new URL(one.url).hostname}:7401`)
    await eventually('the node knows three URLs', MEET_MS, async () => {
      const peers = await createClient({ url: one.url, token }).peers()
      return peers.filter(({ http }) => http !== undefined).length === 3 ? true : undefined
    })
    const client = createClient({ url: one.url, token })
    await client.put('first', { ref: 'app' })
    await kill([one])
    await client.put('second', { ref: 'app' })
    assert.is(await (await client.get('app')).text(), 'second')
  })
)

test.run()
