/**
 * An encrypted backup is worthless without its recovery phrase. At a terminal, the first one shows the phrase
 * and has it typed back, and a new backup in a private network offers to do so. Scripts and schedules are
 * asked nothing.
 */
import { createInterface } from 'node:readline/promises'
import { createContent } from '@cairn/backup'
import { CairnError, isError, isPersonal } from '@cairn/core'
import { isPhraseConfirmed, isPhraseUnseen, ownSecret, recordPhraseSeen } from '../session/secret.ts'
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
const UNENCRYPTED =
  'This new backup is not encrypted, so every node can read it. New backups are encrypted once you have ' +
  'written down your recovery phrase: cairn key phrase'

const isInteractive = ({ out }: PhraseDeps): boolean =>
  out.streams.stdin.isTTY === true && out.streams.stderr.isTTY === true && !out.json

/** Without a terminal, warns where encryption is the network's choice and not the user's. */
export async function remindOfPhrase(session: Session): Promise<void> {
  if (isInteractive(session) || !(await isPhraseUnseen(session.home))) return
  if (isPersonal((await (await session.client()).node()).network)) session.out.warn(REMINDER)
}

/** Call before a backup is encrypted. It goes on whatever the answer is. */
export async function confirmPhrase(session: PhraseDeps): Promise<void> {
  if (!isInteractive(session) || !(await isPhraseUnseen(session.home))) return
  const outcome = await askForPhrase(
    session,
    'Only your recovery phrase can restore this backup. Show it now?'
  )
  if (outcome !== 'confirmed') session.out.warn(REMINDER)
}

/**
 * Call before a new backup is stored unencrypted. Resolves with whether to encrypt it instead.
 * @throws CairnError BAD_REQUEST if the user wants that, but has not typed the phrase back
 */
export async function offerEncryption(session: PhraseDeps): Promise<boolean> {
  const prompt = 'Encrypt this backup? You will have to write down a recovery phrase of 24 words.'
  const outcome = isInteractive(session) ? await askForPhrase(session, prompt) : 'declined'
  if (outcome === 'unconfirmed') {
    throw new CairnError('BAD_REQUEST', 'the recovery phrase was not confirmed', {
      hint: 'repeat the command, or add --no-encrypt'
    })
  }
  if (outcome === 'declined') session.out.info(UNENCRYPTED)
  return outcome === 'confirmed'
}

/** A scheduled run cannot ask, so its key is created and confirmed while the user is there. */
export async function prepareEncryption(
  session: Session,
  { encrypt, isRunning, isNew }: { encrypt: boolean | undefined; isRunning: boolean; isNew: boolean }
): Promise<void> {
  const requested = encrypt ?? session.settings.encrypt
  // Only a running node tells the kind of network.
  if ((isRunning || requested !== undefined) && (await createContent(session).encrypts(requested)))
    return await confirmPhrase(session)
  const mayOffer = isNew && requested === undefined && (isRunning || isInteractive(session))
  if (mayOffer && !(await isPhraseConfirmed(session.home))) await offerEncryption(session)
}

type Outcome = 'confirmed' | 'declined' | 'unconfirmed'

/** The key is created only after a yes. No answer counts as a no. */
async function askForPhrase({ home, out, signal }: PhraseDeps, prompt: string): Promise<Outcome> {
  const lines = createInterface({ input: out.streams.stdin, output: out.streams.stderr })
  const closed = new AbortController()
  lines.once('close', () => closed.abort())
  const ask: Ask = (text, ms) =>
    lines.question(text, { signal: AbortSignal.any([signal, closed.signal, AbortSignal.timeout(ms)]) })
  lines.once('SIGINT', () => process.kill(process.pid, 'SIGINT')) // readline has taken over the terminal
  let outcome: Outcome = 'declined'
  try {
    if (/^no?$/i.test((await ask(`${prompt} [Y/n] `, ATTENDED_MS)).trim())) return outcome
    outcome = 'unconfirmed'
    const { phraseOf } = await import('@cairn/client')
    if (!(await isTypedBack(phraseOf((await ownSecret(home)).secret), ask))) return outcome
    await recordPhraseSeen(home)
    return 'confirmed'
  } catch (error) {
    signal.throwIfAborted()
    if (!isError(error, 'AbortError') && !closed.signal.aborted) throw error
    return outcome
  } finally {
    lines.close()
  }
}

type Ask = (text: string, ms: number) => Promise<string>

async function isTypedBack(phrase: string, ask: Ask): Promise<boolean> {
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
