import { chooseLinkServer, type LinkServer, reachOf } from '@cairn/core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'

const API = 'http://127.0.0.1:7401'
const server = (name: string, url: string, more: Partial<LinkServer> = {}): LinkServer => ({
  name,
  url,
  isTrusted: true,
  isBlocked: false,
  ...more
})
const choose = (servers: LinkServer[], hasKey = false) =>
  chooseLinkServer({ servers, candidate: 'vps' }, { fallback: API, hasKey })

test('a URL reaches as far as its host', () => {
  const hosts = {
    machine: ['127.0.0.1', '[::1]', 'localhost'],
    lan: [
      '10.0.0.1',
      '172.31.0.1',
      '192.168.2.2',
      '100.64.0.1',
      '[fd00::1]',
      '[fe80::1]',
      'nas',
      'nas.local'
    ],
    internet: ['11.1.0.1', '172.32.0.1', '100.128.0.1', '[2001:db8::1]', '10.example.org', '127.example.org']
  }
  for (const [reach, list] of Object.entries(hosts))
    for (const host of list) assert.is(reachOf(`http://${host}:7491`), reach, host)
})

test('the widest reach wins, then a trusted node, then TLS', () => {
  const ranked = [
    server('tls', 'https://a.example'),
    server('mine', 'http://11.1.0.1:7491'),
    server('stranger', 'https://b.example', { isTrusted: false }),
    server('nas', 'http://192.168.1.2:7491'),
    server('self', 'http://127.0.0.1:7490')
  ]
  for (const [i, { url }] of ranked.entries()) assert.is(choose(ranked.slice(i).reverse())?.url, url)
  assert.is(choose([])?.url, API)
  assert.is(chooseLinkServer({ servers: [] }, { fallback: undefined, hasKey: false }), undefined)
})

test('the warning says what to start or to open on which machine, and who could read the key', () => {
  assert.is(choose([server('vps', 'http://11.1.0.1:7491')], true)?.warning, undefined)
  assert.match(`${choose([server('nas', 'http://192.168.1.2:7491')])?.warning}`, /On vps, stop .* --links$/)
  const blocked = choose([server('vps', 'http://11.1.0.1:7491', { isBlocked: true })])
  assert.is(blocked?.url, API)
  assert.match(`${blocked?.warning}`, /^vps serves links at .* firewall/)
  const loopback = choose([server('vps', 'http://127.0.0.1:7491', { isBlocked: true })])
  assert.match(`${loopback?.warning}`, /^vps serves links only to its own machine, .* --links$/)
  const strangers = [server('cat', 'https://b.example', { isTrusted: false })]
  assert.is(choose(strangers)?.warning, undefined)
  assert.match(`${choose(strangers, true)?.warning}`, 'comes from cat')
})

test.run()
