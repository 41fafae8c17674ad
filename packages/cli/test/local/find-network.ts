import { randomUUID } from 'node:crypto'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { CairnError, SEAT_RULES, TESTNET_RULES } from '@cairn/core'
import { inviteText, parseInvite } from '@cairn/node'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { dnsRecords, findNetwork, findRejoining } from '../../src/local/find-network.ts'
import { announceTestnet, findTestnet } from '../../src/local/testnet-beacon.ts'
import { formatPeers, parsePeers } from '../../src/session/peers-file.ts'
import { rulesOf, showRules } from '../../src/session/seat-rules.ts'
import { withDns } from '../support/dns.ts'
import { inTempFolder } from '../support/run.ts'

const PEER = '12D3KooWJzDj6Ly5pmdqNWD3XhGmXZ8nDqZoVfu8KhVFfNSDfjTQ'
const at = (i: number) => `/ip4/8.8.8.${i}/tcp/4001/p2p/${PEER}`
const [A, B] = ['a1'.repeat(16), 'b2'.repeat(16)] as [string, string]
const inA = { network: A, isPublic: true as const, members: [at(1), at(2)] }

const find = suite('find a network')

async function failureOf(work: Promise<unknown>): Promise<CairnError> {
  const error = await work.then(
    () => undefined,
    (cause: unknown) => cause
  )
  assert.ok(CairnError.is(error), `${error}`)
  return error as CairnError
}

/** The addresses and network of all invites found. */
function together(found: string | string[]) {
  const invites = [found].flat().map(parseInvite)
  return {
    networks: new Set(invites.map(({ network }) => network)),
    members: invites.flatMap((one) => one.addresses)
  }
}

find('text pasted after an invite is ignored', async () => {
  const secret = Buffer.alloc(32, 7).toString('base64url')
  for (const kind of [{ secret }, {}, { isPublic: true as const }]) {
    const invite = inviteText({ addresses: [at(1), at(2)], network: A, ...kind })
    for (const after of ['', '\nOn the other machine: cairn join (the line above)', ' --listen 0.0.0.0:4001'])
      assert.is(await findNetwork(`cairn join ${invite}${after}`, { folders: [] }), invite)
  }
  const cut = inviteText({ addresses: [at(1)], network: A, secret }).slice(0, -3)
  assert.is(await findNetwork(cut, { folders: [] }), cut)
})

find('a peers file is found by path and by name', async () => {
  await inTempFolder(async (folder) => {
    const members = Array.from({ length: 20 }, (_, i) => at(i + 1))
    const below = join(folder, 'cairn', 'testnet.toml') // "cairn" also occurs in invites
    await mkdir(join(folder, 'cairn'))
    for (const path of [join(folder, 'testnet.toml'), below])
      await writeFile(path, `\ufeff${formatPeers({ ...inA, members })}`)
    for (const supplied of ['testnet', ' testnet ', join(folder, 'testnet.toml'), below]) {
      const found = await findNetwork(supplied, { folders: ['/nowhere', folder] })
      assert.equal(together(found), { networks: new Set([A]), members }, supplied)
    }
  })
})

find('an invite or address is extracted from surrounding text', async () => {
  const invite = inviteText({ addresses: [at(1)], network: A, isPublic: true })
  assert.is(await findNetwork(`"${invite}".`, { folders: [] }), invite)
  assert.is(await findNetwork(at(1), { folders: [] }), at(1))
  for (const [typed, address] of [
    ['/ip4/192.0.2.1/tcp/4001', '/ip4/192.0.2.1/tcp/4001'],
    [' 192.0.2.1:4001\n', '/ip4/192.0.2.1/tcp/4001'],
    ['[2001:db8::1]:4001', '/ip6/2001:db8::1/tcp/4001'],
    ['NAS.example:4001', '/dns/nas.example/tcp/4001']
  ] as const)
    assert.is(await findNetwork(typed, { folders: [] }), address)
})

find('a saved invite is read from its file, as shells and editors write it', () =>
  inTempFolder(async (folder) => {
    const invite = inviteText({ addresses: [at(1), at(2)], network: A, isPublic: true })
    const texts = {
      'invite.txt': `${invite}\nOn the other machine: cairn join (the line above)\n`,
      'powershell.txt': Buffer.from(`\ufeff${invite}\r\n`, 'utf16le'),
      'wrapped.eml': `Here it is:\n> ${invite.slice(0, 60)}\n> ${invite.slice(60)}\n`,
      invite: `${JSON.stringify({ v: 1, invite })}\n`
    }
    for (const [name, text] of Object.entries(texts)) {
      await writeFile(join(folder, name), text)
      for (const typed of [name, join(folder, name)])
        assert.is(await findNetwork(typed, { folders: ['/nowhere', folder] }), invite, typed)
    }
    await writeFile(join(folder, 'empty.txt'), '\n')
    const { message } = await failureOf(findNetwork('empty.txt', { folders: [folder] }))
    assert.match(message, 'empty.txt contains no invite')
  })
)

find('a DNS name supplies nodes and their network id', async () => {
  await withDns({ '_dnsaddr.net.example': ['v=spf1 -all', ...dnsRecords(inA)] }, async (dns) => {
    const found = await findNetwork('net.example', { folders: [], dns: dns.resolver })
    assert.equal(together(found), { networks: new Set([A]), members: inA.members })
    assert.equal(dns.requested, ['_dnsaddr.net.example'])
  })
})

find('sources are merged, one is enough, and conflicting networks are both reported', async () => {
  const records = {
    '_dnsaddr.same.example': dnsRecords({ ...inA, members: [at(2), at(3)] }),
    '_dnsaddr.other.example': dnsRecords({ ...inA, network: B })
  }
  await inTempFolder((folder) =>
    withDns(records, async ({ resolver: dns }) => {
      const file = join(folder, 'net.toml')
      const positions = { folders: [], dns }
      await writeFile(file, formatPeers({ ...inA, dns: 'same.example' }))
      assert.equal(together(await findNetwork(file, positions)).members, [at(1), at(2), at(3)])
      await writeFile(file, formatPeers({ ...inA, dns: 'gone.example' }))
      assert.equal(together(await findNetwork(file, positions)).members, inA.members)
      await writeFile(file, formatPeers({ ...inA, dns: 'other.example' }))
      const { code, message } = await failureOf(findNetwork(file, positions))
      assert.is(code, 'WRONG_NETWORK')
      assert.match(message, `net.toml names ${A}`)
      assert.match(message, `_dnsaddr.other.example names ${B}`)
    })
  )
})

find('an unknown network is reported with the accepted forms', async () => {
  await withDns({}, async ({ requested, resolver: dns }) => {
    const positions = { folders: [], dns }
    const none = await failureOf(findNetwork('testnet', positions))
    assert.is(none.code, 'BAD_INVITE')
    assert.match(none.message, 'no testnet is running on this machine')
    assert.match(none.shellHint ?? '', /cairn testnet 10\n.*DNS name.*\n.*cairn start --public --testnet/)
    for (const name of [
      'nowhere',
      'nowhere.example',
      './gone.toml',
      'gone.txt',
      'constructor',
      '',
      '192.0.2.1'
    ])
      assert.is((await failureOf(findNetwork(name, positions))).code, 'BAD_INVITE', name)
    assert.equal(requested, ['_dnsaddr.nowhere.example'], 'only a name is asked for')
  })
})

find(
  'the testnet on this machine is found while it runs, and only if it is public and on loopback',
  async () => {
    if (process.platform !== 'linux') return console.log('SKIPPED: only Linux has abstract sockets')
    const name = randomUUID()
    const here = [at(1).replace(/^\/ip4\/[^/]+/, '/ip4/127.1.2.1')]
    const announced = async <T>(invite: Parameters<typeof inviteText>[0], use: () => Promise<T>) => {
      const withdraw = await announceTestnet(name, inviteText(invite))
      return await use().finally(withdraw)
    }
    const good = { addresses: here, network: A, isPublic: true } as const
    await announced(good, async () => {
      assert.is(await announceTestnet(name, 'a second testnet'), undefined)
      assert.is(await findTestnet(name), inviteText(good))
    })
    assert.is(await findTestnet(name), undefined)
    const remote = [at(1).replace(/^\/ip4\/[^/]+/, '/ip4/192.0.2.1')]
    for (const invite of [
      { addresses: here, network: A },
      { ...good, addresses: remote }
    ]) {
      const { message } = await announced(invite, () => failureOf(findTestnet(name)))
      assert.match(message, 'not a public network on loopback')
    }
  }
)

find('a node that has joined before starts although its network cannot be looked up', async () => {
  process.env.CAIRN_TESTNET = randomUUID()
  try {
    await inTempFolder(async (home) => {
      const warnings: string[] = []
      const rejoin = (name: string) => findRejoining(name, { home }, (text) => warnings.push(text))
      assert.is((await failureOf(rejoin('testnet'))).code, 'BAD_INVITE')
      await writeFile(join(home, 'network.json'), '{}')
      assert.equal(await rejoin('testnet'), {})
      assert.match(warnings.join(), 'starting with the nodes that this one remembers')
      assert.match((await failureOf(rejoin('gone.toml'))).message, 'there is no file')
    })
  } finally {
    delete process.env.CAIRN_TESTNET
  }
})

find('an invalid peers file is refused with the reason', () => {
  const cases: [string, string][] = [
    ['members = [', 'line 1'],
    ['member = []', 'unknown key "member"'],
    ['members = "x"', 'list of addresses'],
    ['members = []', 'names no members'],
    ['network = "12"\nmembers = ["x"]', '32 hexadecimal digits'],
    ['public = true\nmembers = ["x"]', 'needs its id'],
    [`members = [${'"x",'.repeat(65)}]`, 'the limit is 64']
  ]
  for (const [toml, why] of cases)
    assert.throws(() => parsePeers(toml, 'f.toml'), new RegExp(`^f.toml.*${why}`), toml)
})

find('rules with units round-trip through their display form', () => {
  assert.is(rulesOf({}), undefined)
  assert.equal(rulesOf({ public: true }), SEAT_RULES)
  assert.equal(rulesOf({ testnet: true }), TESTNET_RULES)
  const rules = rulesOf({ public: true, rule: ['ageing = 30 min', 'round=2m', 'newcomer=1GB', 'quota=50 %'] })
  const expected = { ageingMs: 1_800_000, roundMs: 120_000, newcomerBytes: 1e9, quotaPercent: 50 }
  assert.equal(rules, { ...SEAT_RULES, ...expected })
  const again = rulesOf({ rule: showRules({ ...expected, rangeMembers: 7 }) })
  assert.equal(again, { ...SEAT_RULES, ...expected, rangeMembers: 7 })
  for (const wrong of ['ageing', 'agein=1m', 'ageing=1m=2', 'witnesses=0', 'quota=200', 'ageing=5'])
    assert.throws(
      () => rulesOf({ rule: [wrong] }),
      (error: unknown) => CairnError.is(error),
      wrong
    )
})

find.run()
