/** CLI behaviour in a public network. */
// limit: 180 s
import { randomBytes } from 'node:crypto'
import dns from 'node:dns'
import { readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createClient, type Outlook } from '@cairn/client'
import { TESTNET_RULES } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { diagnose } from '../src/commands/doctor.ts'
import { createNode } from '../src/library.ts'
import { publicSummary } from '../src/local/public-summary.ts'
import { withDns } from './support/dns.ts'
import { jsonLines } from './support/run.ts'
import { inScope } from './support/scope.ts'

const PUBLIC = { open: true, replicas: 1, rules: TESTNET_RULES }

const strangers = suite('public')

strangers('a public network encrypts puts by default', async () => {
  await inScope(async ({ cairn, folder, node, url }) => {
    const file = join(folder, 'letter.txt')
    const text = 'not for everybody'
    await writeFile(file, text)
    const isReadable = async (cid: string) => {
      const plain = createClient({ url, token: node.token, encrypt: false })
      const read = async () => (await plain.get(cid)).text()
      return (await read().catch(() => '')) === text
    }
    const first = await cairn('put', '-Q', file)
    assert.is(first.exit, 0, first.stderr)
    assert.match(first.stderr, 'cairn key phrase', 'that there is a secret now is said')
    assert.is(await isReadable(first.stdout.trim()), false)
    assert.is((await cairn('cat', first.stdout.trim())).stdout, text)
    const plain = await cairn('put', '-Q', '--no-encrypt', file)
    assert.is(await isReadable(plain.stdout.trim()), true)
    const car = join(folder, 'letter.car')
    await cairn('car', 'export', plain.stdout.trim(), '-o', car)
    assert.match((await cairn('car', 'import', car)).stderr, 'add --no-encrypt')
    assert.is((await cairn('car', 'import', car, '--no-encrypt')).exit, 0)

    await cairn('backup', file, '--name', 'letters')
    assert.match((await cairn('backup', 'rm', 'letters')).stderr, 'It stays in the trash')
    await cairn('gc', '--now')
    assert.is((await cairn('trash', 'restore', 'letters')).exit, 0)
    assert.is((await cairn('cat', 'letters')).stdout, text)

    const client = createClient({ url, token: node.token })
    const failure = await client.put(text).then(
      () => undefined,
      (error) => error
    )
    assert.is(failure?.code, 'BAD_REQUEST')
    assert.match(failure?.message, 'anyone could read this')
    assert.ok(await client.put(text, { encrypt: false }))
    const secret = new Uint8Array(
      Buffer.from(await readFile(join(folder, 'home/keys/secret'), 'utf8'), 'hex')
    )
    const own = createClient({ url, token: node.token, secrets: [secret] })
    assert.is(await isReadable(`${(await own.put(text)).cid}`), false)
  }, PUBLIC)
})

strangers('uploads by URL, by S3 and to buckets are encrypted too', async () => {
  await inScope(async ({ cairn, node, url }) => {
    await cairn('put', '-Q', '--encrypt', 'package.json') // creates the encryption key
    const headers = { authorization: `Bearer ${node.token}`, 'content-type': 'text/plain' }
    const put = await fetch(`${url}/name/notes/a.txt`, { method: 'PUT', headers, body: 'dear diary' })
    assert.is(put.status, 200, await put.text())
    assert.ok(await node.buckets.encrypted('notes'))
    assert.is((await cairn('cat', 'notes/a.txt')).stdout, 'dear diary')
    const client = createClient({ url, token: node.token })
    assert.is(await client.bucket('made').create(), true)
    assert.ok(await node.buckets.encrypted('made'))
    const failure = await client
      .bucket('made')
      .put('key', 'value')
      .then(
        () => undefined,
        (error) => error
      )
    assert.match(failure?.message, 'no available key decrypts it')
  }, PUBLIC)
})

strangers('a private network does not encrypt by default', async () => {
  await inScope(async ({ node, put, url, folder }) => {
    const cid = await put(join(folder, 'tree/a.txt'))
    assert.is(await (await createClient({ url, token: node.token }).get(cid)).text(), 'a')
  })
})

strangers('an operator can refuse a CID, see upload usage and export a peers file', async () => {
  await inScope(async ({ cairn, put, folder, node }) => {
    const big = await put('--no-encrypt', join(folder, 'tree/sub/big'))
    const refused = await cairn('refuse', big)
    assert.is(refused.exit, 0, refused.stderr)
    assert.is((await cairn('refuse')).stdout.trim(), big)
    assert.is((await cairn('cat', big)).exit, 8)
    assert.is((await cairn('refuse', '--undo', big)).exit, 0)
    assert.is((await cairn('refuse', '--all', big)).exit, 0)
    assert.is((await cairn('refuse', '--all', '--undo', big)).exit, 0)
    assert.is((await cairn('cat', big)).stdout.length, 2_500_000)
    const all = jsonLines((await cairn('refuse', '--all', big, '--json')).stdout)
    assert.equal(all, [{ v: 1, blocks: 4, refused: true }])
    assert.is(node.refused.list().length, 4)

    assert.match((await cairn('lent')).stdout, /^disk .* of 537 MB\nupload 0 B this hour, 0 B in 24 hours/)
    const file = (await cairn('network', 'peers')).stdout
    assert.match(file, `network = "${node.network.id}"\npublic = true`)
    assert.match(file, node.addresses()[0] ?? '-')
    assert.match((await cairn('network')).stdout, /public, 1 copy.*\n {2}ageing=20min/)
  }, PUBLIC)
  await inScope(async ({ cairn }) => {
    const { exit, stderr } = await cairn('network', 'peers')
    assert.is(exit, 8)
    assert.match(stderr, 'this network is private')
  })
})

strangers('doctor explains why a node is unreachable, and the fix', async () => {
  const by = '12D3KooWJzDj6Ly5pmdqNWD3XhGmXZ8nDqZoVfu8KhVFfNSDfjTQ' as Outlook['seen'][number]['by']
  const outlook = { ports: [4_001], told: [], isPublic: true }
  const seen = { by, host: '/ip4/8.8.8.8', reached: [] }
  const cases: [Outlook, boolean, RegExp][] = [
    [{ ...outlook, seen: [] }, false, /no other node answered/],
    [{ ...outlook, seen: [{ ...seen, reached: [4_001] }, seen] }, true, /^1 of 2 nodes reached it/],
    [{ ...outlook, seen: [seen] }, false, /open TCP port 4001 in the firewall/],
    [{ ...outlook, told: ['/ip4/127.0.0.1/tcp/4001/p2p/x'], seen: [seen] }, false, /--listen 0.0.0.0:4001/]
  ]
  for (const [reported, isReached, advice] of cases) {
    const output = diagnose(reported, { type: 'unknown', relays: [], message: '' })
    assert.is(output.isReached, isReached)
    assert.match(output.advice.join('\n'), advice)
  }
  await inScope(async ({ cairn }) => {
    const { exit, stdout } = await cairn('doctor')
    assert.is(exit, 1)
    assert.match(stdout, 'no other node answered')
  }, PUBLIC)
})

strangers(
  'a backup that cannot fit sends nothing; status and doctor show the seat and the quota',
  async () => {
    const rules = { ...TESTNET_RULES, newcomerBytes: 6e6, quotaPercent: 1 }
    await inScope(
      async ({ cairn, folder, node }) => {
        await writeFile(join(folder, 'tree/large'), randomBytes(7e6))
        const { exit, stderr } = await cairn('backup', join(folder, 'tree'), '--name', 'tree')
        assert.is(exit, 9, stderr)
        assert.match(stderr, /nothing of .* files was sent: it needs at least .*, and 6.0 MB are free/)
        assert.ok(node.stored().blocks <= 1, "only the deposit of the node's key")
        for (const command of ['status', 'doctor'])
          assert.match((await cairn(command)).stdout, /this node has a seat.*\n.*quota.* 6.0 MB/)
      },
      { ...PUBLIC, rules }
    )
  }
)

strangers("an embedded node joins by the founder's line, a peers file or a DNS name", async () => {
  await inScope(async ({ cairn, folder, node }) => {
    const line = (await publicSummary(node, { invites: true })).at(-1) as string
    assert.match(line, /^ +cairn join \/ip4/)
    const file = join(folder, 'net.toml')
    await writeFile(file, (await cairn('network', 'peers')).stdout)
    const records = {
      '_dnsaddr.net.example': (await cairn('network', 'peers', '--dns')).stdout.match(/\w+=[^"]+/g) ?? []
    }
    const notesOf = async (input: string, home: string) => {
      const joined = await createNode({ home: join(folder, home), join: input, local: true })
      await joined.stop()
      assert.is(joined.network.id, node.network.id)
      return joined.notes.join()
    }
    await withDns(records, async ({ resolver }) => {
      const servers = dns.getServers()
      dns.setServers(resolver.getServers())
      try {
        for (const [i, input] of [line, file, 'net.example'].entries()) await notesOf(input, `${i}`)
        assert.match(await notesOf('gone.example', '2'), 'starting with the nodes that this one remembers')
      } finally {
        dns.setServers(servers)
      }
    })
  }, PUBLIC)
})

strangers.run()
