import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import {
  type CredentialEntry,
  credentialMetadata,
  credentialTombstone,
  mergeCredentials
} from '../../../src/refs/rules/credential-merge.ts'

const entry = (key: string, createdMs = 1) => ({
  key,
  modifiedMs: 9,
  metadata: credentialMetadata(createdMs)
})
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

merge('a revocation also ends a credential with its id that was imported without knowing of it', () => {
  const [tombstone, again] = [revoked(entry('A')), entry('A', 2)]
  assert.equal(mergeCredentials([tombstone], [again]), NOTHING)
  assert.equal(mergeCredentials([again], [tombstone]), { ...NOTHING, add: [tombstone], remove: [again] })
  assert.equal(mergeCredentials([tombstone], [entry('AB')]), { ...NOTHING, add: [entry('AB')] })
})

merge('a credential that an older release may have revoked does not return', () => {
  for (const metadata of [{}, { created: '1' }] as Record<string, string>[])
    assert.equal(mergeCredentials([], [{ key: 'A', modifiedMs: 1, metadata }]), {
      ...NOTHING,
      skipped: ['A']
    })
})

merge.run()
