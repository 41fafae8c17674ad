/** Wording of the first start's failures, for a person who has no terminal. */
import type { FirstStartWarning } from '@cairn/blocks'
import { errorText, sentence } from './verdict.ts'

export interface Explanation {
  text: string
  /** The original message, for whoever helps. */
  details?: string
}

const NO_ANSWER =
  "Your friends' computers did not answer. Check your internet connection, ask whoever invited you to " +
  'switch theirs on, and try again.'
const INVALID_INVITE =
  'This invite no longer works: it has expired, was used or was revoked. Ask for a new one.'

const BY_CODE: Readonly<Record<string, string>> = {
  CLOSED: 'This page has expired. Open Cairn again.',
  UNAUTHORIZED: 'This link works in one browser tab, once. Open Cairn again for a new one.',
  BAD_INVITE: 'That is not a complete invite. Copy the whole message again, and paste it here.',
  WRONG_SECRET: INVALID_INVITE,
  WRONG_NETWORK: INVALID_INVITE,
  WRONG_VERSION: 'Your friends use another version of Cairn. Install the same one, and try again.',
  UNREACHABLE: NO_ANSWER,
  BUSY: "The invite cannot be checked until more of your friends' computers are on. Try again then."
}

export const isInviteRefused = ({ code = '' }: { code?: string }): boolean => BY_CODE[code] === INVALID_INVITE

export function explainRefusal({
  code = '',
  message,
  hint
}: {
  code?: string
  message: string
  hint?: string
}): Explanation {
  const text = BY_CODE[code]
  if (text !== undefined) return { text, details: sentence(message) }
  return { text: sentence(errorText({ message, hint })) }
}

const BY_STEP: Readonly<Record<Exclude<FirstStartWarning['step'], 'name'>, string>> = {
  recovery: 'Your key is restored. Some backups may appear only when more of your friends are online.',
  phrase:
    'No backups were found for this recovery phrase. Either the computers that have them are off, or it is ' +
    'the phrase of another key. In that case, choose "Enter another phrase" under Access.',
  login:
    'Cairn could not be set to start when you log in. After each restart of this computer, ' +
    'open Cairn once, or no backups run.',
  'desktop-entry': 'Cairn could not be added to your applications. Bookmark the next page to return to it.'
}

export function explainWarning({ step, reason }: FirstStartWarning): Explanation {
  if (step === 'name') return { text: sentence(reason) }
  return { text: BY_STEP[step], details: sentence(reason) }
}
