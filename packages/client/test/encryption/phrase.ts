import { CairnError } from '@cairn/core'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { parseLink, phraseOf, secretOf } from '../../src/index.ts'
import { linkText } from '../../src/internal.ts'

const LEGAL = 'legal winner thank year wave sausage worth '
const LETTER = 'letter advice cage absurd amount doctor acoustic '
/** Of BIP 39's own test vectors. */
const VECTORS = [
  ['00', `${'abandon '.repeat(23)}art`],
  ['7f', `${LEGAL}useful ${LEGAL}useful ${LEGAL}title`],
  ['80', `${LETTER}avoid ${LETTER}avoid ${LETTER}bless`],
  ['ff', `${'zoo '.repeat(23)}vote`]
] as const

const PHRASE = VECTORS[2][1]

test('a secret round-trips through its BIP 39 phrase', () => {
  for (const [byte, phrase] of VECTORS) {
    const secret = new Uint8Array(32).fill(Number.parseInt(byte, 16))
    assert.is(phraseOf(secret), phrase)
    assert.equal(secretOf(phrase), secret)
  }
})

test('a phrase is read as people write it down', () => {
  const words = PHRASE.split(' ')
  const secret = secretOf(PHRASE)
  const written = [
    PHRASE.toUpperCase(),
    words.map((word, i) => `${i + 1}. ${word}`).join('\r\n'),
    ` ${words.join(', ')}.\n`,
    words.map((word) => word.slice(0, 4)).join(' ')
  ]
  for (const text of written) assert.equal(secretOf(text), secret, text)
})

test('the error for a wrong phrase names the problem', () => {
  const output = (phrase: string): string => {
    try {
      secretOf(phrase)
    } catch (error) {
      assert.ok(CairnError.is(error, 'BAD_REQUEST'), String(error))
      return error.message
    }
    return assert.unreachable('it was taken') as never
  }
  assert.match(output(PHRASE.replace('bless', '')), '24 words, not 23')
  assert.match(output(PHRASE.replace('cage', 'cagr')), /word 3, "cagr".*cage/)
  assert.match(output(PHRASE.replace('bless', 'avoid')), 'swapped')
})

test('a link round-trips, and an incomplete link is rejected', () => {
  const link = { server: 'http://10.0.0.5:7490', cid: 'bafy', secret: secretOf(PHRASE), path: ['ä b/c', 'd'] }
  const text = linkText(link)
  assert.equal(parseLink(`  ${text}\n`), link)
  assert.is(parseLink('photos/2024'), undefined)
  for (const part of [text.slice(0, 60), text.split('#')[0] ?? '', 'https://example.org/'])
    assert.throws(() => parseLink(part), /not a complete share link/)
})

test.run()
