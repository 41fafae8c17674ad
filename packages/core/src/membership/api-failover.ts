/**
 * Rules for a client that fails over from its one URL to the HTTP APIs that other members have announced:
 * which of those URLs protect its token well enough, and what a member signs to prove that it answers there.
 */
import { toUtf8 } from '../base/bytes.ts'
import { type Reach, reachOf } from './reach.ts'

/** Plain HTTP protects a token better, the fewer machines it passes. */
const PLAIN_PROTECTION: Readonly<Record<Reach, number>> = { internet: 0, lan: 1, machine: 2 }
const TLS_PROTECTION = 3

function protectionOf(url: string): number {
  return url.startsWith('https:') ? TLS_PROTECTION : PLAIN_PROTECTION[reachOf(url)]
}

/** Whether a token that was meant for `configured` may travel to `announced`. Both are normalised URLs. */
export function mayFailOverTo(configured: string, announced: string): boolean {
  // The loopback address of another machine would lead to some process of the client's own.
  if (reachOf(announced) === 'machine' && reachOf(configured) !== 'machine') return false
  return protectionOf(announced) >= protectionOf(configured)
}

/**
 * The statement that a member signs for a client's random challenge. It names the URL that the member has
 * announced, so a process at any other address gains nothing by relaying the challenge.
 */
export function apiProofStatement(url: string, challenge: string): Uint8Array {
  return toUtf8(`cairn/api-proof/1\n${url}\n${challenge}`)
}
