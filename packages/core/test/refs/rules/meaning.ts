/** The decoding of a record, against a plain reading of each field by itself. */
import * as fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  BUCKET_CODECS,
  COMMON_CODECS,
  FIELD_CODECS,
  PIN_CODECS
} from '../../../src/refs/rules/field-codecs.ts'
import type { FieldName } from '../../../src/refs/rules/fields.ts'
import { decodePin, decodeRecord, facetsOf, type RecordType } from '../../../src/refs/rules/meaning.ts'
import { metadataByKey } from '../../../src/refs/rules/metadata.ts'
import { METADATA_MAX, type RefMetadata } from '../../../src/refs/rules/record.ts'
import { FIELD_EXAMPLES } from '../../support/field-examples.ts'

const RUNS = { seed: 1, numRuns: 2_000 }

/** Undefined where the metadata decides the type. */
const TYPES_BY_NAME: Record<string, RecordType | undefined> = {
  photos: undefined,
  '.cairn-s3-keys': undefined,
  '.cairn-directory': 'directory',
  '.cairn-invite-ab': 'invite',
  '.cairn-s3': 'credentials',
  'copies-of-this-network': 'replication-factor',
  '.cairn-trash-1': 'trash',
  '.cairn-claims-ab': 'claim-group'
}

const examples = Object.values(FIELD_EXAMPLES).map(([key, value]) => ({ key, value }))
const anyEntry = fc.record({
  key: fc.constantFrom(...examples.map(({ key }) => key), 'pin', 'note', 'constructor'),
  value: fc.oneof(fc.constantFrom(...examples.map(({ value }) => value)), fc.string())
})
/** Valid fields, malformed ones, keys of the user and repeated keys, in any combination. */
const records = fc.record({
  name: fc.constantFrom('photos', ...Object.keys(TYPES_BY_NAME)),
  metadata: fc.array(fc.oneof(fc.constantFrom(...examples), anyEntry), {
    maxLength: METADATA_MAX,
    size: 'max'
  })
})

function textOf(metadata: RefMetadata, name: FieldName): string | undefined {
  return metadata.find(({ key }) => key === FIELD_CODECS[name].key)?.value
}

/** The fields of one group that are present. */
function plainReading(metadata: RefMetadata, codecs: object): object {
  const fields = (Object.keys(codecs) as FieldName[]).flatMap((name) => {
    const text = textOf(metadata, name)
    return text === undefined ? [] : [[name, FIELD_CODECS[name].decode(text)]]
  })
  return Object.fromEntries(fields)
}

function plainMeaning(name: string, metadata: RefMetadata): object {
  const has = (field: FieldName) => textOf(metadata, field) !== undefined
  const type = TYPES_BY_NAME[name] ?? (has('pin') ? 'pin' : 'name')
  const isBucket = (Object.keys(BUCKET_CODECS) as FieldName[]).some(has)
  return {
    type,
    ...plainReading(metadata, COMMON_CODECS),
    isDamaged: has('damage'),
    hasPut: has('put'),
    hasBackupReport: has('backupReport'),
    bucket: isBucket ? { ...plainReading(metadata, BUCKET_CODECS), hasLog: has('log') } : undefined,
    ...(type === 'pin' && {
      ...plainReading(metadata, PIN_CODECS),
      isWellFormed: textOf(metadata, 'pin') === '1',
      isRestated: has('restated')
    }),
    ...(type === 'directory' && { isOpening: has('isOpening') }),
    ...(type === 'invite' && { invitedNode: textOf(metadata, 'invitedNode') })
  }
}

test('a record has the fields of its type and all its facets, whatever its other keys are', () => {
  const seen = new Set<RecordType>()
  const property = fc.property(records, ({ name, metadata }) => {
    const meaning = decodeRecord({ name, metadata })
    assert.equal(meaning, plainMeaning(name, metadata))
    assert.equal(decodeRecord({ name, metadata: metadataByKey(metadata.toReversed()) }), meaning)
    seen.add(meaning.type)
  })
  fc.assert(property, RUNS)
  assert.is(seen.size, 8)
})

test('the flag of a pin hides neither the rules of a bucket nor the type of an internal ref', () => {
  const metadata = { pin: '1', 'bucket.rules': 'lock' }
  assert.is(decodePin({ name: 'photos', metadata })?.bucket?.rules, 'lock')
  assert.is(decodeRecord({ name: '.cairn-claims-ab', metadata }).type, 'claim-group')
})

test('a malformed value lifts no guard', () => {
  const { createdMs, damage, bucket } = facetsOf({
    created: 'yesterday',
    damaged: '',
    'bucket.counted': 'no',
    'bucket.log': 'id',
    'bucket.rules': 'later'
  })
  assert.equal([createdMs, damage], [0, 'unaccepted'])
  assert.equal(bucket, { isCounted: true, hasLog: true, log: undefined, rules: 'unknown' })
})

test("a bucket's record is decoded once", () => {
  const metadata = { dedup: '0' }
  assert.is(facetsOf(metadata), facetsOf(metadata))
})

test.run()
