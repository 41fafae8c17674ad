/**
 * An owner's secret as 24 words that a person can write down (BIP 39), and back from what was written: in any
 * case, numbered, on several lines, or by the first four letters of each.
 */
import { keyFor } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import { entropyToMnemonic, mnemonicToEntropy } from '@scure/bip39'
import { wordlist } from '@scure/bip39/wordlists/english.js'

const WORDS = 24
/** How many letters tell the words of the list apart. */
const TELLING_LETTERS = 4

/** The seed of the key of that name (`refKey`): the same on each machine that has the secret. */
export const seedOf = (secret: Uint8Array, name: string): Uint8Array => keyFor(secret, `name ${name}`)

export const phraseOf = (secret: Uint8Array): string => entropyToMnemonic(secret, wordlist)

/** @throws CairnError BAD_REQUEST that says which word is wrong */
export function secretOf(phrase: string): Uint8Array {
  const given =
    phrase
      .normalize('NFKD')
      .toLowerCase()
      .match(/[a-z]+/g) ?? []
  if (given.length !== WORDS) throw bad(`a recovery phrase has ${WORDS} words, not ${given.length}`)
  const words = given.map((word, i) => wordOf(word) ?? unknown(word, i))
  try {
    return mnemonicToEntropy(words.join(' '), wordlist)
  } catch (cause) {
    throw bad('these words are no recovery phrase: one of them is another, or two are swapped', cause)
  }
}

function wordOf(given: string): string | undefined {
  if (wordlist.includes(given)) return given
  if (given.length !== TELLING_LETTERS) return undefined
  return wordlist.find((word) => word.startsWith(given))
}

function unknown(word: string, i: number): never {
  const start = word.slice(0, TELLING_LETTERS - 1)
  const like = wordlist.filter((one) => one.startsWith(start)).slice(0, 8)
  const meant = like.length === 0 ? '' : `; words that begin like it: ${like.join(', ')}`
  throw bad(`word ${i + 1}, ${JSON.stringify(word)}, is in no recovery phrase${meant}`)
}

function bad(what: string, cause?: unknown): CairnError {
  const hint = 'cairn key phrase shows the phrase where the key is'
  return new CairnError('BAD_REQUEST', what, { hint, ...(cause === undefined ? {} : { cause }) })
}
