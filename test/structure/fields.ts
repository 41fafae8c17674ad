// beside others
/** Only the codecs know the keys of the protocol's fields in a record's metadata. */
import { FIELD_CODECS } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { lineAt, read } from './source.ts'
import { filesBelow, none, textOf } from './tree.ts'

const KEYS = Object.values(FIELD_CODECS).map(({ key }) => key)
/** The codecs themselves, and the entries of buckets and of the trash, which have keys of their own. */
const EXEMPT = /\/refs\/rules\/field-codecs\.ts$|^packages\/blocks\/src\/(?:bucket|trash)\//

/** Each captures a key. The scanner has replaced strings by `"#INDEX"`. */
const ACCESSES = [
  /\bmetadata\??\.(\w+)/g,
  /\bmetadata(?:\?\.)?\["#(\d+)"\]/g,
  /"#(\d+)" in [\w?.]*metadata\b/g,
  /\bmetadata\??\.\w+\(\(\{ key[^=]*=> key [!=]== "#(\d+)"/g,
  /\bmetadataKey: "#(\d+)"/g
]
/** Object patterns that are applied to metadata, and literals that are used as metadata. */
const OBJECTS = [/\{([^{}]*)\} = [\w?.]*metadata\b/g, /\bmetadata(?::| =) \{([^{}]*)\}/g]

function violations(path: string, text: string): string[] {
  const { code, strings } = read(text)
  const keysAt = (patterns: RegExp[], keysIn: (captured: string) => string[]) =>
    patterns
      .flatMap((pattern) => [...code.matchAll(pattern)])
      .flatMap(({ 1: captured = '', index }) => keysIn(captured).map((key) => ({ key, index })))
  const propertiesIn = (body: string) => body.split(',').map((one) => one.replace(/:[\s\S]*/, '').trim())
  const found = [
    ...keysAt(ACCESSES, (captured) => [strings[Number(captured)] ?? captured]),
    ...keysAt(OBJECTS, propertiesIn),
    // A key with a dot or a hyphen can mean nothing else, wherever it stands.
    ...keysAt([/"#(\d+)"/g], (index) => strings[Number(index)]?.match(/^\w+[.-]\w+$/) ?? [])
  ]
  return found.flatMap(({ key, index }) =>
    KEYS.includes(key) ? `${path}:${lineAt(code, index)} ${key}` : []
  )
}

const fields = suite('fields')

fields('the check finds each way to name a key', () => {
  const direct = [
    'ref.metadata?.title',
    "metadata['pin']",
    "'damaged' in ref.metadata",
    "metadata.some(({ key }) => key === 'pin')",
    'const { digests: _, ...others } = ref.metadata',
    'const metadata = { ...others, dedup }',
    "list({ metadataKey: 'backup' })",
    "const LOG = 'bucket.log'"
  ]
  for (const text of direct) assert.is(violations('x.ts', text).length, 1, text)
  assert.equal(violations('x.ts', 'decodePin(ref)?.title ?? metadata.bucket'), [])
})

fields('no other source names the key of a field', () => {
  const sources = [...filesBelow('packages', '.ts'), ...filesBelow('packages', '.tsx')].filter(
    (path) => /^packages\/\w+\/src\//.test(path) && !EXEMPT.test(path)
  )
  none(
    [...new Set(sources)].flatMap((path) => violations(path, textOf(path))),
    'use decodeRecord, facetsOf or withFields'
  )
})

fields.run()
