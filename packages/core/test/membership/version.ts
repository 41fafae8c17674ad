import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { MEMBER_LIMITS } from '../../src/base/limits.ts'
import {
  hasFingerprintSums,
  hasRefArchive,
  isSupportedVersion,
  releaseOf,
  versionToGossip
} from '../../src/membership/version.ts'

/** What nodes of 0.6.0 and 0.5.1 gossip. */
const [OF_0_6_0, OF_0_5_1] = ['0.6.0+drnxivgbfhplz4', '0.5.1+drnxivgbfhplz4']

test('0.6.0 and later releases are supported, and no others', () => {
  for (const version of [OF_0_6_0, '0.6.1+4', '0.10.0+f4', '1.0.0', '0.7.0-rc.1+f4'])
    assert.ok(isSupportedVersion(version), version)
  for (const version of [OF_0_5_1, '0.5.10+f4', '0.4.0+4', '0.2.0+drnxi', '0.1.0', '1', '', 'v0.6.0'])
    assert.not(isSupportedVersion(version), version)
})

test('a gossiped version has the letter and the protocol level that 0.6.0 reads', () => {
  const versions = [true, false].map((hasSums) => versionToGossip('0.7.0', { hasSums }))
  assert.equal(versions, ['0.7.0+kf4', '0.7.0+k4'])
  assert.equal([...versions, OF_0_6_0].map(hasRefArchive), [true, true, false])
  assert.equal([...versions, OF_0_6_0].map(hasFingerprintSums), [true, false, true])
})

test('a gossiped version fits its field, and users see the release', () => {
  assert.ok(versionToGossip('10.10.10', { hasSums: true }).length <= MEMBER_LIMITS.versionChars)
  assert.equal([OF_0_6_0, '0.1.0'].map(releaseOf), ['0.6.0', '0.1.0'])
})

test.run()
