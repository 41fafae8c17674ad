/**
 * Recovery phrases: an encryption key as 24 words (BIP 39). Parsing accepts any case, numbering, line breaks,
 * and four-letter prefixes.
 */
import { keyFor } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import { entropyToMnemonic, mnemonicToEntropy } from '@scure/bip39'
import { wordlist } from '@scure/bip39/wordlists/english.js'

const WORDS = 24
/** The prefix length that identifies a word of the list. */
const UNIQUE_PREFIX_LETTERS = 4

/** Derives the seed of a named signing key (`refKey`), identically on every machine with the secret. */
export const seedOf = (secret: Uint8Array, name: string): Uint8Array => keyFor(secret, `name ${name}`)

/** Encodes a secret of 32 bytes as a recovery phrase. */
export function phraseOf(secret: Uint8Array): string {
  return entropyToMnemonic(secret, wordlist)
}

/** Decodes a recovery phrase. @throws CairnError BAD_REQUEST, naming the wrong word */
export function secretOf(phrase: string): Uint8Array {
  const input =
    phrase
      .normalize('NFKD')
      .toLowerCase()
      .match(/[a-z]+/g) ?? []
  if (input.length !== WORDS) throw invalidPhrase(`a recovery phrase has ${WORDS} words, not ${input.length}`)
  const words = input.map((word, i) => wordOf(word) ?? unknown(word, i))
  try {
    return mnemonicToEntropy(words.join(' '), wordlist)
  } catch (cause) {
    throw invalidPhrase('invalid recovery phrase: a word is wrong, or two are swapped', cause)
  }
}

function wordOf(input: string): string | undefined {
  if (wordlist.includes(input)) return input
  if (input.length !== UNIQUE_PREFIX_LETTERS) return undefined
  return wordlist.find((word) => word.startsWith(input))
}

function unknown(word: string, i: number): never {
  const start = word.slice(0, UNIQUE_PREFIX_LETTERS - 1)
  const similar = wordlist.filter((one) => one.startsWith(start)).slice(0, 8)
  const suggestion = similar.length === 0 ? '' : `; similar words: ${similar.join(', ')}`
  throw invalidPhrase(`word ${i + 1}, ${JSON.stringify(word)}, is not in the recovery word list${suggestion}`)
}

function invalidPhrase(what: string, cause?: unknown): CairnError {
  const hint = 'cairn key phrase shows the phrase on a machine that has the key'
  return new CairnError('BAD_REQUEST', what, { hint, ...(cause === undefined ? {} : { cause }) })
}
