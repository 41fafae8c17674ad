/** The encoding and the update of the protocol's fields in a record's metadata. */

import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { FIELD_CODECS } from '../../../src/refs/rules/field-codecs.ts'
import type { FieldName } from '../../../src/refs/rules/fields.ts'
import {
  encodeFields,
  includesFields,
  withFields,
  withLeadingFields
} from '../../../src/refs/rules/metadata.ts'
import { FIELD_EXAMPLES } from '../../support/field-examples.ts'

test('each field has its stored key and text', () => {
  for (const name of Object.keys(FIELD_EXAMPLES) as FieldName[]) {
    const [key, text, value] = FIELD_EXAMPLES[name]
    assert.equal(encodeFields({ [name]: value }), { [key]: text })
    assert.equal(FIELD_CODECS[name].decode(text), value, name)
  }
})

test('a put without a writer or a proof keeps its text', () => {
  for (const put of ['cid 10 20', 'cid 10 20 ann', 'cid 10 20  3:token'])
    assert.equal(encodeFields({ put: FIELD_CODECS.put.decode(put) }), { put })
})

test('an update changes only its fields, and moves none unless they must lead', () => {
  const metadata = { note: 'mine', created: 'yesterday', title: 'old', damaged: '1' }
  const changes = { pin: true, title: 'new', damage: undefined } as const
  const changed = withFields(metadata, changes)
  assert.is(JSON.stringify(changed), '{"note":"mine","created":"yesterday","title":"new","pin":"1"}')
  assert.equal(Object.keys(withLeadingFields(metadata, changes)), ['pin', 'title', 'note', 'created'])
  assert.equal([includesFields(metadata, changes), includesFields(changed, changes)], [false, true])
})

test.run()
