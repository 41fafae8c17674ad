/**
 * An encrypted backup is worthless without its recovery phrase. At a terminal, the first one shows the phrase
 * and has it typed back. No backup depends on the answer, so scripts and schedules run as they are.
 */
import { createInterface } from 'node:readline/promises'
import { isError } from '@cairn/core'
import { isPersonal } from '@cairn/core/internal'
import { isPhraseUnseen, markPhraseSeen, ownSecret } from '../session/secret.ts'
import type { Session } from '../session/session.ts'
import { phraseText } from './key-phrase.ts'

type PhraseDeps = Pick<Session, 'home' | 'out' | 'signal'>

/** The wait for the first answer, ms. A script can have a terminal that nobody watches. */
const ATTENDED_MS = 30_000
/** The wait for each later line, ms, which includes writing the words down. */
const TYPING_MS = 15 * 60_000
const ATTEMPTS_MAX = 3
const REMINDER =
  'your recovery phrase has not been shown yet. Without it, nobody can restore this backup once this ' +
  'machine is lost. Write it down: cairn key phrase'

const isInteractive = ({ out }: PhraseDeps): boolean =>
  out.streams.stdin.isTTY === true && out.streams.stderr.isTTY === true && !out.json

/** Without a terminal, warns where encryption is the network's choice and not the user's. */
export async function remindOfPhrase(session: Session): Promise<void> {
  if (isInteractive(session) || !(await isPhraseUnseen(session.home))) return
  if (isPersonal((await (await session.client()).node()).network)) session.out.warn(REMINDER)
}

/** Call before a backup is encrypted. */
export async function confirmPhrase(session: PhraseDeps): Promise<void> {
  const { home, out, signal } = session
  if (!isInteractive(session) || !(await isPhraseUnseen(home))) return
  const { phraseOf } = await import('@cairn/client')
  const phrase = phraseOf((await ownSecret(home)).secret)
  const lines = createInterface({ input: out.streams.stdin, output: out.streams.stderr })
  const closed = new AbortController()
  lines.once('close', () => closed.abort())
  const ask: Ask = (text, ms) =>
    lines.question(text, { signal: AbortSignal.any([signal, closed.signal, AbortSignal.timeout(ms)]) })
  lines.once('SIGINT', () => process.kill(process.pid, 'SIGINT')) // readline has taken over the terminal
  try {
    if (await isTypedBack(phrase, ask)) return await markPhraseSeen(home)
  } catch (error) {
    signal.throwIfAborted()
    if (!isError(error, 'AbortError')) throw error
  } finally {
    lines.close()
  }
  out.warn(REMINDER)
}

type Ask = (text: string, ms: number) => Promise<string>

async function isTypedBack(phrase: string, ask: Ask): Promise<boolean> {
  const consent = await ask(
    'Only your recovery phrase can restore this backup. Show it now? [Y/n] ',
    ATTENDED_MS
  )
  if (/^no?$/i.test(consent.trim())) return false
  const words = phrase.split(' ')
  const expected = `${words[0]} ${words.at(-1)}`
  let text = `\n${phraseText(phrase)}\n\nWrite these words down in order, on paper.\n`
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    const typed = await ask(`${text}Type the first and the last word from your paper: `, TYPING_MS)
    if (
      typed
        .toLowerCase()
        .match(/[a-z]+/g)
        ?.join(' ') === expected
    )
      return true
    text = 'Those are not the words. '
  }
  return false
}
