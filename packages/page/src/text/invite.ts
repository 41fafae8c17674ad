/**
 * The texts that carry an invite to another computer, and the reach of its addresses. That computer has no
 * page yet, so only these texts may name a command.
 */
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

export const joinCommand = (invite: string): string => `cairn join '${invite}'`

/** Loopback, link-local and private ranges (RFC 1918, 4193). */
const LOCAL_IP4 = /^\/ip4\/(10|127|169\.254|172\.(1[6-9]|2\d|3[01])|192\.168)\./
const LOCAL_IP6 = /^\/ip6\/(::1\/|fe80:|f[cd][\da-f]{2}:)/

/** Whether no machine outside this local network can use the invite. */
export function isLocalInvite(invite: string): boolean {
  return invite.split(',').every((address) => LOCAL_IP4.test(address) || LOCAL_IP6.test(address))
}
