import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  mergeServing,
  readServing,
  rememberServing,
  type ServingSettings,
  servingIn,
  servingPlan
} from '../../src/session/serving.ts'
import { inTempFolder } from '../support/run.ts'

const FILES = { tlsCert: '/a.pem', tlsKey: '/a.key' }

test('flags add to those remembered, and can be turned off again', () =>
  inTempFolder(async (home) => {
    await rememberServing(home, { s3: true, ...FILES })
    await rememberServing(home, { files: {}, port: 0 })
    assert.equal(await readServing(home), { s3: true, ...FILES, files: {}, port: 0 })
    await rememberServing(home, { s3: false, tls: false })
    assert.equal(await readServing(home), { files: {}, port: 0 })
    await writeFile(join(home, 'serving.json'), '{')
    assert.match(await readServing(home).catch(({ message }) => message), 'cannot read')
  }))

test('TLS is decided by the first source that mentions it', () => {
  const tlsOf = (...sources: ServingSettings[]) => servingPlan(mergeServing(...sources)).tls
  assert.equal(tlsOf({ s3: true }, FILES, { tls: false }), { certFile: '/a.pem', keyFile: '/a.key' })
  assert.is(tlsOf({ tls: true }, FILES), 'self-signed')
  assert.is(tlsOf({ tls: false }, FILES), undefined)
  assert.is(tlsOf(servingIn({ tlsCert: '', tlsKey: '' }, '.'), { tls: true }), 'self-signed')
  assert.throws(() => tlsOf({ tlsCert: '/b.pem' }, FILES), /given together/)
})

test.run()
