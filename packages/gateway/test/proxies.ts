import { omitUndefined } from '@cairn/core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { clientOf, isConfidential, trustedProxiesOf } from '../src/http/proxies.ts'

const proxies = trustedProxiesOf(['10.0.0.0/24', '2001:db8::1'])
const from = (remoteAddress: string, forwardedFor?: string, scheme?: string, tls: object = {}) => ({
  socket: { remoteAddress, ...tls },
  headers: omitUndefined({ 'x-forwarded-for': forwardedFor, 'x-forwarded-proto': scheme })
})

test('only a declared proxy can name the client', () => {
  for (const [request, address] of [
    [from('::ffff:192.0.2.1'), '192.0.2.1'],
    [from('192.0.2.1', '198.51.100.1'), undefined],
    [from('::ffff:10.0.0.5', '203.0.113.9, 198.51.100.1, 10.0.0.6'), '198.51.100.1'],
    [from('2001:db8::1', '10.0.0.7'), '10.0.0.7'],
    [from('10.0.0.5', '198.51.100.1, unknown'), undefined],
    [from('10.0.0.5'), undefined]
  ] as const)
    assert.is(clientOf(request, proxies).address, address, JSON.stringify(request))
})

test('every sign of an undeclared proxy makes the address unknown', () => {
  const socket = { remoteAddress: '127.0.0.1' }
  for (const name of [
    'forwarded',
    'via',
    'x-real-ip',
    'x-forwarded-host',
    'x-forwarded-proto',
    'cf-connecting-ip'
  ])
    assert.is(clientOf({ socket, headers: { [name]: '127.0.0.1' } }).address, undefined, name)
  assert.is(clientOf({ socket, headers: { host: 'a', referer: 'b' } }).address, '127.0.0.1')
})

test('a declared proxy that names two clients names none', () => {
  const addresses = ['192.0.2.1', '10.0.0.6', '198.51.100.1'].map((real) => {
    const { socket, headers } = from('10.0.0.5', '192.0.2.1')
    return clientOf({ socket, headers: { ...headers, 'x-real-ip': real } }, proxies).address
  })
  assert.equal(addresses, ['192.0.2.1', '192.0.2.1', undefined])
})

test('a secret may arrive by TLS, from loopback, or through a declared proxy that ends TLS', () => {
  for (const [request, isSecure, isAllowed] of [
    [from('192.0.2.1'), false, false],
    [from('192.0.2.1', undefined, 'https'), false, false],
    [from('192.0.2.1', undefined, undefined, { encrypted: true }), true, true],
    [from('10.0.0.5'), false, false],
    [from('10.0.0.5', undefined, 'https'), true, true],
    [from('10.0.0.5', undefined, 'https, http'), false, false],
    [from('10.0.0.5', undefined, 'http', { encrypted: true }), false, false],
    [from('192.0.2.1', undefined, 'http', { encrypted: true }), false, false],
    [from('::1'), false, true],
    [from('::1', '192.0.2.1'), false, false],
    [from('::1', '192.0.2.1', 'https'), false, true],
    [from('127.0.0.1', undefined, 'http'), false, false]
  ] as const) {
    const found = [clientOf(request, proxies).isSecure, isConfidential(request, proxies)]
    assert.equal(found, [isSecure, isAllowed], JSON.stringify(request))
  }
})

test('a proxy must be an address or a range', () => {
  for (const text of ['proxy.example', '10.0.0.0/33', '10.0.0.0/', ''])
    assert.throws(() => trustedProxiesOf([text]), /not an IP address/)
})

test.run()
