/** The message that carries an invite to a friend. */
import { moment } from './times.ts'

/** It is pasted whole, so the invite must be the first address in it. */
export function inviteMessage(invite: string, untilMs: number): string {
  return [
    "Let's back up to each other's computers with Cairn. Nobody else can read your files.",
    '',
    '1. Install Cairn, and run "cairn open".',
    '2. Choose "Join a network", or "Replace a lost computer".',
    '3. Paste this whole message.',
    '',
    `The invite works for one computer, until ${moment(untilMs)}:`,
    invite
  ].join('\n')
}
