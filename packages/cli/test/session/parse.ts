import { parseDagPath } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  addEgressLimit,
  parseAck,
  parseAdvertise,
  parseCount,
  parseDuration,
  parseFilesAddress,
  parseHash,
  parseHost,
  parseHostname,
  parseJoin,
  parseListen,
  parseName,
  parsePort,
  parseRange,
  parseRate,
  parseReplicas,
  parseSeed,
  parseSize
} from '../../src/session/parse.ts'

const parse = suite('parse')

function refused(run: () => unknown, text: string): void {
  assert.throws(run, (error: unknown) => {
    assert.ok(CairnError.is(error, 'BAD_REQUEST'), `${text}: ${error}`)
    assert.ok((error as CairnError).hint, `${text}: what it would take is not said`)
    return true
  })
}

parse('sizes: decimal and binary units, with or without a blank', () => {
  const table: [string, number][] = [
    ['0', 0],
    ['4096', 4096],
    ['200GB', 200e9],
    ['200gb', 200e9],
    ['1.5 TB', 1.5e12],
    ['64MiB', 64 * 2 ** 20],
    ['1k', 1000],
    ['1,5GB', 1.5e9],
    ['10 GB', 10e9],
    ['10\u202fGo', 10e9],
    ['1.500,5 MB', 1_500.5e6],
    ['1,500.5 MB', 1_500.5e6],
    ["1'500 MB", 1.5e9],
    ['1 500 MB', 1.5e9],
    ['1.500 GB', 1.5e9],
    ['64Mi', 64 * 2 ** 20],
    ['10 gigabytes', 10e9],
    ['3 bytes', 3]
  ]
  for (const [text, bytes] of table) assert.is(parseSize(text), bytes)
  for (const text of [
    '',
    'GB',
    '-1GB',
    '1 XB',
    '1e9',
    '1,500GB',
    '1,5,0GB',
    '1.2.3GB',
    '5iB',
    '500',
    '0.2',
    '5 Mbit',
    '99999PB',
    'NaN'
  ])
    refused(() => parseSize(text), text)
})

parse('upload limits add up, none lifts them, and a small amount needs a unit', () => {
  const limitsOf = (...texts: string[]) => texts.reduce(addEgressLimit, {})
  assert.equal(limitsOf('5GB/hour', '50 GB per day'), { hourBytes: 5e9, dayBytes: 50e9 })
  for (const text of ['1TB/month', '1 TB a Month', '1TB/mo'])
    assert.equal(limitsOf(text), { monthBytes: 1e12 })
  assert.equal(limitsOf('0/h', '50000000000/day'), { hourBytes: 0, dayBytes: 50e9 })
  assert.equal(limitsOf('5GB/hour', ' None '), {})
  for (const text of ['50/day', '50000/day', '50GB', '0', '1TB/m']) refused(() => limitsOf(text), text)
})

parse('durations need a unit', () => {
  const table: [string, number][] = [
    ['500ms', 500],
    ['30s', 30_000],
    ['1.5 s', 1_500],
    ['5m', 300_000],
    ['2h', 7_200_000],
    ['1h30m', 5_400_000],
    ['1 hour, 30 minutes', 5_400_000],
    ['1,5 h', 5_400_000],
    ['2 Days', 172_800_000],
    ['1 week and 1 day', 8 * 86_400_000]
  ]
  for (const [text, ms] of table) assert.is(parseDuration(text), ms)
  for (const text of ['30', '', 's', '-1s', '25d', '1 fortnight', '1h30', '1 month', '1h nonsense'])
    refused(() => parseDuration(text), text)
})

parse('ranges include both ends', () => {
  assert.equal(parseRange('1000-1999'), { start: 1000, end: 1999 })
  assert.equal(parseRange('5-5'), { start: 5, end: 5 })
  assert.equal(parseRange('7-'), { start: 7 })
  assert.equal(parseRange('-100'), { last: 100 })
  for (const text of ['', '-', '-0', '9-3', 'a-b', '1-2-3', '0x1-2', '1-99999999999999999']) {
    refused(() => parseRange(text), text)
  }
})

parse('counts stay within their limits', () => {
  assert.is(parseCount('5', 'n', { least: 1, most: 5 }), 5)
  for (const text of ['0', '6', '', '1.5', '-1', '1e0', ' 1']) {
    refused(() => parseCount(text, 'n', { least: 1, most: 5 }), text)
  }
  assert.is(parsePort('0'), 0)
  refused(() => parsePort('65536'), 'port')
  assert.is(parseReplicas('3'), 3)
  refused(() => parseReplicas('0'), 'replicas')
})

parse('enumerated values accept only their listed words', () => {
  assert.is(parseAck('quorum'), 'quorum')
  refused(() => parseAck('most'), 'most')
  assert.is(parseHash('blake3'), 'blake3')
  for (const text of ['sha256', 'SHA-256', 'sha2-256']) assert.is(parseHash(text), 'sha2-256')
  refused(() => parseHash('md5'), 'md5')
})

parse('an address to listen on may be HOST:PORT, or a port for both families', () => {
  assert.equal(parseListen('0.0.0.0:4001'), ['/ip4/0.0.0.0/tcp/4001'])
  assert.equal(parseListen('[::1]:4001'), ['/ip6/::1/tcp/4001'])
  assert.equal(parseListen('/dns4/a.example/tcp/1'), ['/dns4/a.example/tcp/1'])
  assert.equal(parseListen('NAS.example:4001'), ['/dns/nas.example/tcp/4001'])
  for (const text of ['4001', ' :4001'])
    assert.equal(parseListen(text), ['/ip4/0.0.0.0/tcp/4001', '/ip6/::/tcp/4001'])
  for (const text of ['99999', 'host', '10.0.1:4001', '0.0.0.0', '0.0.0.0:99999']) {
    refused(() => parseListen(text), text)
  }
})

parse('an advertised address may omit the port, and a seed may not', () => {
  assert.is(parseAdvertise('nas.example'), '/dns/nas.example/tcp/0')
  assert.is(parseAdvertise('2001:db8::1'), '/ip6/2001:db8::1/tcp/0')
  assert.is(parseAdvertise('192.0.2.1:14001'), '/ip4/192.0.2.1/tcp/14001')
  assert.is(parseSeed('nas:4001'), '/dns/nas/tcp/4001')
  for (const text of ['', 'http://nas', 'a b']) refused(() => parseAdvertise(text), text)
  for (const text of ['nas', 'nas:0', '/dns/nas/tcp/1/p2p/12D3']) refused(() => parseSeed(text), text)
})

parse('a CID with a path is accepted in all common spellings', () => {
  assert.equal(parseDagPath('bafy'), { cid: 'bafy', path: [] })
  assert.equal(parseDagPath('bafy/a/b c'), { cid: 'bafy', path: ['a', 'b c'] })
  assert.equal(parseDagPath('/ipfs/bafy/a'), { cid: 'bafy', path: ['a'] })
  assert.equal(parseDagPath('ipfs://bafy/'), { cid: 'bafy', path: [] })
  refused(() => parseDagPath(''), '')
  refused(() => parseDagPath('/a'), '/a')
})

parse('a name is normalised from a shell-completed path', () => {
  for (const text of ['photos', './photos', 'photos/', './photos//']) assert.is(parseName(text), 'photos')
  assert.is(parseName('my photos/2024'), 'my photos/2024')
  refused(() => parseName('../photos'), '../photos')
})

parse('an invite is extracted from pasted text', () => {
  const invite =
    '/ip4/192.0.2.1/tcp/4400/p2p/12D3KooWabc,/ip6/2001:db8::1/tcp/1/p2p/12D3KooWabc/cairn/AQab-_9'
  const [first, rest] = [invite.slice(0, 40), invite.slice(40)]
  const copied = [
    invite,
    ` "${invite}"\r\n`,
    `‘${first}\n${rest}’`,
    `> ${first}\n> ${rest}`,
    `${first} ${rest}.`,
    `cairn join ${invite}`,
    `<${invite}>\u200b`,
    `for photos/videos: ${invite}`,
    invite.replace('-', '\u2011'),
    `\`${invite}\``
  ]
  for (const text of copied) assert.is(parseJoin(text), invite, text)
  assert.is(parseJoin(' nonsense '), 'nonsense')
  fc.assert(
    fc.property(
      fc.array(fc.nat(invite.length)),
      fc.constantFrom('\n', '\r\n', ' ', '"', '\n> '),
      (cuts, mark) => {
        const broken = cuts
          .toSorted((a, b) => b - a)
          .reduce((text, at) => text.slice(0, at) + mark + text.slice(at), invite)
        assert.is(parseJoin(broken), invite)
      }
    ),
    { seed: 18 }
  )
})

parse('every size round-trips through its text form', () => {
  fc.assert(
    fc.property(fc.nat(999_999), fc.constantFrom('en-US', 'de-DE', 'fr-FR', 'de-CH'), (tenths, locale) => {
      const number = (tenths / 10).toLocaleString(locale, { minimumFractionDigits: 1 })
      assert.is(parseSize(`${number} MB`), tenths * 1e5, `${locale} ${number}`)
    }),
    { seed: 18 }
  )
})

parse('the file server takes true, a port or an address', () => {
  assert.equal(parseFilesAddress('true'), {})
  assert.equal(parseFilesAddress('7491'), { port: 7491 })
  assert.equal(parseFilesAddress('0.0.0.0'), { host: '0.0.0.0' })
  assert.equal(parseFilesAddress('0.0.0.0:80'), { host: '0.0.0.0', port: 80 })
  assert.equal(parseFilesAddress('[::1]:80'), { host: '::1', port: 80 })
  for (const bad of ['here', '99999', '0.0.0.0:', ':80']) refused(() => parseFilesAddress(bad), bad)
})

parse('the host is an address, and a host name is taken in any usual form', () => {
  for (const good of ['127.0.0.2', '192.168.1.7', '::1', 'fd00::7', '0.0.0.0', '::'])
    assert.is(parseHost(good), good)
  for (const bad of ['', 'nas', '192.168.1.7:80']) refused(() => parseHost(bad), bad)
  for (const text of ['nas.lan', ' NAS.lan. ', 'https://nas.lan:7480/', '*.nas.lan'])
    assert.is(parseHostname(text), 'nas.lan')
  assert.equal(['[fd00::7]', 'fd00::7', 'büro.lan'].map(parseHostname), [
    'fd00::7',
    'fd00::7',
    'xn--bro-hoa.lan'
  ])
  for (const bad of ['', 'a b', 'nas/s3', 'me@nas', 'a,b']) refused(() => parseHostname(bad), bad)
})

parse('a rate is in bytes or bits per second, and needs a clear unit', () => {
  for (const text of ['20MB/s', '20 MB / sec', '20MBps', '160Mbit/s', '160 mbps', '0,02 GB per second'])
    assert.is(parseRate(text), 20e6, text)
  assert.is(parseRate('1MiB/s'), 2 ** 20)
  assert.is(parseRate('none'), 0)
  assert.throws(() => parseRate('20Mb/s'), /bits or bytes/)
  for (const text of ['20', '20MB', '5GB/hour', '-1MB/s', 'fast', ''])
    assert.throws(() => parseRate(text), /is not a rate/, text)
})

parse.run()
