/** `cairn key phrase|recover`: the encryption key as a 24-word recovery phrase, and back. */
import { createInterface } from 'node:readline'
import { buffer } from 'node:stream/consumers'
import { decodeText } from '@cairn/blocks'
import { readText } from '@cairn/blocks/node'
import { CairnError } from '@cairn/core'
import type { Command } from 'commander'
import { localTargets } from '../session/home.ts'
import { keyNames, readSeed } from '../session/keys.ts'
import { isKeyUnused } from '../session/own-data.ts'
import { exchangeSecret, ownSecret, recordPhraseSeen, writeSecret } from '../session/secret.ts'
import { act, type Program, type Session } from '../session/session.ts'
import { depositKey, renewAfterRecovery } from './key-leases.ts'

const WORDS = 24
/** Words per printed line. */
const WORDS_IN_LINE = 6

export function addPhrase(key: Command, program: Program): void {
  key
    .command('phrase')
    .summary('print the 24-word recovery phrase')
    .description(
      'Print the recovery phrase of this data directory. On a new machine, cairn key recover uses it to ' +
        'restore the encryption key and, through it, the keys of cairn key new. Anyone with the phrase ' +
        'can read your encrypted data and, in a friends or public network, change your names. ' +
        'If you lose both the phrase and this data directory, nobody can.'
    )
    .action(act(program, showPhrase))
  key
    .command('recover')
    .argument('[FILE]', 'file with the 24 words, or - for stdin', '-')
    .summary('restore the encryption key from its recovery phrase')
    .description(
      'Restore the encryption key. In a friends or public network this node can then also update and ' +
        'remove the names and pins of your other nodes, lost or not, and it renews any leases. Another key ' +
        'is exchanged only there, while the node runs and you have no name, pin or schedule.'
    )
    .action(act(program, recover))
}

export function phraseText(phrase: string): string {
  const words = phrase.split(' ')
  return Array.from({ length: words.length / WORDS_IN_LINE }, (_, i) =>
    words.slice(i * WORDS_IN_LINE, (i + 1) * WORDS_IN_LINE).join(' ')
  ).join('\n')
}

async function showPhrase(session: Session): Promise<void> {
  const { home, out } = session
  const { phraseOf } = await import('@cairn/client')
  const { secret } = await ownSecret(home)
  const phrase = phraseOf(secret)
  out.result({ phrase, secret: Buffer.from(secret).toString('hex') }, () => phraseText(phrase))
  await recordPhraseSeen(home)
  out.info('Write these words down in order. Anyone who has them can read your encrypted data.')
  await depositKey(session)
  const others = await foreignKeys(home, secret)
  if (others.length > 0) {
    out.warn(
      `the phrase does not restore these keys: ${others.join(', ')}\n` +
        '  Save each: cairn key export NAME > FILE'
    )
  }
}

/** Signing keys that are not derived from the encryption key: imported, or created before it. */
async function foreignKeys(home: string, secret: Uint8Array): Promise<string[]> {
  const { seedOf } = await import('@cairn/client/internal')
  const names = await keyNames(home)
  const isOther = await Promise.all(
    names.map(async (name) => !Buffer.from(await readSeed(home, name)).equals(seedOf(secret, name)))
  )
  return names.filter((_, i) => isOther[i])
}

async function recover(session: Session, from: string): Promise<number> {
  const { home, out } = session
  const { secretOf } = await import('@cairn/client')
  const secret = secretOf(await readPhrase(out, from))
  await writeSecret(home, secret).catch(async (error: unknown) => {
    if (!CairnError.is(error, 'FILE_EXISTS') || !(await mayExchangeKey(session))) throw error
    out.info(`The earlier key opens none of your data. It is now in ${await exchangeSecret(home, secret)}.`)
  })
  await recordPhraseSeen(home)
  out.result({ recovered: true }, () => 'Key restored.')
  out.info('List your data with cairn ls. Restore each signing key with cairn key new NAME.')
  return await renewAfterRecovery(session.renewed())
}

/** Only the running node of this data directory can tell that its key is unused. */
async function mayExchangeKey(session: Session): Promise<boolean> {
  const [own] = await localTargets(session.home)
  if (own === undefined || own.url !== (await session.targets())[0]?.url) return false
  return await isKeyUnused(session.home, await session.client(), session.signal)
}

/** @param from a file, or `-` for stdin */
export function readPhrase(out: Session['out'], from: string): Promise<string> {
  return from === '-' ? typed(out) : readText(from)
}

/** Reads a phrase. At a terminal it stops after 24 words, so the user need not send end-of-file. */
async function typed({ streams, info }: Session['out']): Promise<string> {
  const { stdin } = streams
  if ((stdin as Partial<NodeJS.ReadStream>).isTTY !== true)
    return decodeText(await buffer(stdin), { what: 'stdin' })
  info(`Type the ${WORDS} words, on one line or several.`)
  const lines = createInterface({ input: stdin })
  let phrase = ''
  for await (const line of lines) {
    phrase += `${line} `
    if ((phrase.match(/[a-z]+/gi) ?? []).length >= WORDS) break
  }
  lines.close()
  return phrase
}
