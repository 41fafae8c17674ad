import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  type CredentialEntry,
  credentialTombstone,
  mergeCredentials
} from '../../../src/refs/rules/credential-merge.ts'

const entry = (key: string, createdMs = 1) => ({ key, modifiedMs: 9, metadata: { created: `${createdMs}` } })
const revoked = (one: CredentialEntry) => ({ key: credentialTombstone(one), modifiedMs: 9 })
const NOTHING = { add: [], remove: [], skipped: [] }

const merge = suite('merge of credentials')

merge('a credential of either side stays, in one entry', () => {
  const [current, fork] = [
    ['A', 'private/C'],
    ['B', 'C']
  ].map((keys) => keys.map((key) => entry(key)))
  assert.equal(mergeCredentials(current ?? [], fork ?? []), { ...NOTHING, add: [entry('B')] })
})

merge('a revocation on either side holds, also if the other has changed the credential', () => {
  const [changed, tombstone] = [entry('\0key2\0private/A'), revoked({ key: '\0key2\0A', modifiedMs: 1 })]
  assert.equal(mergeCredentials([tombstone], [changed]), NOTHING)
  assert.equal(mergeCredentials([changed], [tombstone]), { ...NOTHING, add: [tombstone], remove: [changed] })
})

merge('an id that was revoked and imported again gets its later credential', () => {
  const [first, fork] = [entry('A'), [revoked(entry('A')), entry('A', 2)]]
  assert.equal(mergeCredentials([first], fork), { ...NOTHING, add: fork, remove: [first] })
  assert.equal(mergeCredentials(fork, [first]), NOTHING)
})

merge('a credential that an older release may have revoked does not return', () => {
  assert.equal(mergeCredentials([], [{ key: 'A', modifiedMs: 1 }]), { ...NOTHING, skipped: ['A'] })
})

merge.run()
