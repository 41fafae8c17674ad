/** `cairn key phrase` and `cairn key recover`: the secret of a home as words on paper, and back. */
import { createInterface } from 'node:readline'
import { buffer } from 'node:stream/consumers'
import { decodeText } from '@cairn/blocks'
import type { Command } from 'commander'
import { keyNames, readSeed } from '../session/keys.ts'
import { ownSecret, writeSecret } from '../session/secret.ts'
import { act, type Program, type Session } from '../session/session.ts'
import { readText } from '../session/text-file.ts'

const WORDS = 24
/** How many words of a phrase are shown in one line. */
const WORDS_IN_LINE = 6

export function addPhrase(key: Command, program: Program): void {
  key
    .command('phrase')
    .summary('the secret of this home as 24 words, to write down')
    .description(
      'Shows the recovery phrase of this home. With it, and with an invite to the network, cairn key ' +
        'recover gives back on a new machine all that was encrypted here, and every key that cairn key new ' +
        'made. Who has the phrase can read it all; without it and without this home, nobody can.'
    )
    .action(act(program, showPhrase))
  key
    .command('recover')
    .argument('[FILE]', 'where the 24 words are, or - for stdin', '-')
    .summary('make the secret that these 24 words say the one of this home')
    .action(act(program, recover))
}

async function showPhrase({ home, out }: Session): Promise<void> {
  const { phraseOf } = await import('@cairn/client')
  const { secret } = await ownSecret(home)
  const phrase = phraseOf(secret)
  const words = phrase.split(' ')
  const lines = Array.from({ length: words.length / WORDS_IN_LINE }, (_, i) =>
    words.slice(i * WORDS_IN_LINE, (i + 1) * WORDS_IN_LINE).join(' ')
  )
  out.result({ phrase, secret: Buffer.from(secret).toString('hex') }, () => lines.join('\n'))
  out.note('Write them down on paper, in this order. Who has them can read what was encrypted here.')
  const others = await keysBeside(home, secret)
  if (others.length > 0) {
    out.warn(
      `these keys do not follow from the phrase: ${others.join(', ')}\n  keep what cairn key export says`
    )
  }
}

/** The keys that came from elsewhere, or were made before there was a secret. */
async function keysBeside(home: string, secret: Uint8Array): Promise<string[]> {
  const { seedOf } = await import('@cairn/client')
  const names = await keyNames(home)
  const isOther = await Promise.all(
    names.map(async (name) => !Buffer.from(await readSeed(home, name)).equals(seedOf(secret, name)))
  )
  return names.filter((_, i) => isOther[i])
}

async function recover({ home, out }: Session, from: string): Promise<void> {
  const { secretOf } = await import('@cairn/client')
  await writeSecret(home, secretOf(from === '-' ? await typed(out) : await readText(from)))
  out.result({ recovered: true }, () => 'This home reads what was encrypted with that phrase.')
  out.note('See what there is: cairn ls. A key that signs names comes back by its name: cairn key new NAME')
}

/**
 * Reads a phrase. At a terminal it ends when there are enough words, so that nobody has to know how to end a
 * text.
 */
async function typed({ streams, note }: Session['out']): Promise<string> {
  const { stdin } = streams
  if ((stdin as Partial<NodeJS.ReadStream>).isTTY !== true)
    return decodeText(await buffer(stdin), { what: 'stdin' })
  note(`Type the ${WORDS} words, on one line or several.`)
  const lines = createInterface({ input: stdin })
  let phrase = ''
  for await (const line of lines) {
    phrase += `${line} `
    if ((phrase.match(/[a-z]+/gi) ?? []).length >= WORDS) break
  }
  lines.close()
  return phrase
}
