import { decodeMessage, encodeMessage, MESSAGE_BYTES_MAX, type Message, toHex } from '@cairn/core'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { REF_MESSAGES, REF_PAGE } from '../../src/refs/messages.ts'
import { OWNER } from '../support/refs.ts'

const messages = suite('ref messages')
const counter = { start: '01'.repeat(8), count: 3 }
const signature = new Uint8Array(64)
const id = 'a'.repeat(64)
const bytes = new Uint8Array(200)
const entry = { records: [{ record: bytes, receipts: [bytes] }] }

messages('every message round-trips through its encoding', () => {
  const all: Message[] = [
    { type: 'ref-propose', token: 1, record: bytes, receipts: [bytes], chain: entry.records },
    { type: 'ref-vote', token: 1, receipt: bytes },
    { type: 'ref-refuse', token: 1, why: 'rival', entry },
    { type: 'ref-query', token: 1, id },
    { type: 'ref-entry', token: 1, id, entry },
    { type: 'ref-check', token: 1, id, digest: '0'.repeat(16) },
    { type: 'ref-unchanged', token: 1 },
    { type: 'ref-push', token: undefined, entry },
    { type: 'ref-push-ack', token: 7 },
    { type: 'ref-compare', digest: '0'.repeat(16) },
    { type: 'ref-page', after: undefined, items: [{ id, digest: '0'.repeat(16) }], last: true },
    { type: 'ref-ranges', digests: ['0'.repeat(16)] },
    { type: 'ref-range-list', ranges: [1], items: [{ id, digest: '0'.repeat(16) }] },
    { type: 'ref-next', after: id },
    { type: 'ref-want', ids: [id] },
    { type: 'ref-mark', history: [counter], signature, isBehind: true },
    { type: 'ref-marked', counter, previous: { ...counter, signature } },
    { type: 'ref-list', token: 1, owner: OWNER, after: id },
    { type: 'ref-list-others', token: 1, owner: OWNER, after: id, known: [{ id, digest: 'c'.repeat(16) }] },
    { type: 'ref-list-keys', token: 1, owner: OWNER, after: id, known: [], keys: ['pins'], through: id },
    { type: 'ref-list-removals', token: 1, ids: [id] },
    { type: 'ref-listed', token: 1, records: entry.records, next: undefined },
    { type: 'ref-expiry-poll', token: 1, id, hash: 'b'.repeat(64) },
    { type: 'ref-lookup', token: 1, id, under: id },
    { type: 'ref-register', token: 1, directory: entry, entry },
    { type: 'ref-lookup-reply', token: 1, id, under: undefined, directory: entry, entry },
    { type: 'ref-find-directory' },
    { type: 'ref-no-directory', isOlderNetwork: true, isRosterUpgraded: false },
    { type: 'ref-names', token: 1, directory: entry, after: id, wanted: [id] },
    { type: 'ref-named', token: 1, ids: [id], entries: [entry] },
    { type: 'ref-adopted', directory: entry },
    { type: 'ref-expiry-vote', token: 1 }
  ]
  assert.is(new Set(all.map(({ type }) => type)).size, Object.keys(REF_MESSAGES).length)
  for (const message of all) assert.equal(decodeMessage(encodeMessage(message)), message)
})

messages('a full page fits one message', () => {
  const items = Array.from({ length: REF_PAGE }, (_, i) => {
    return { id: toHex(new Uint8Array(32).fill(i % 256)), digest: '0'.repeat(16) }
  })
  const page = encodeMessage({ type: 'ref-page', after: id, items, last: false })
  assert.ok(page.length < MESSAGE_BYTES_MAX)
})

messages.run()
