/** `cairn invite`: print the string with which another machine joins, or revoke all earlier ones. */
import { omitUndefined } from '@cairn/core'
import { type Command, Option } from 'commander'
import { momentText } from '../output/format.ts'
import { isLoopbackOnly, listenHint } from '../session/addresses.ts'
import { parseExpires } from '../session/parse.ts'
import { act, type Program, type Session } from '../session/session.ts'
import { remainingText, warnOfUnconfirmed, withConsent } from './expel.ts'

/** Default lifetime, ms. That of the web UI's invites. */
const LIFETIME_MS = 7 * 86_400_000

export function addInvite(root: Command, program: Program): void {
  root
    .command('invite')
    .summary('print an invite for another machine')
    .description(
      'Print an invite for another machine. It names up to three nodes, and works while one of them is ' +
        'online. Until it expires, whoever has it can join and read all unencrypted data: keep it private. ' +
        'Nodes that have joined stay.'
    )
    .option('--expires <TIME>', 'lifetime, e.g. 1h, or never (default: 7d)', (text) =>
      text === 'never' ? text : parseExpires(text)
    )
    .option('--once', 'admit one node only; joining then needs a quorum')
    .addOption(
      new Option('--revoke', 'replace the network secret, so that no earlier invite works').conflicts([
        'expires',
        'once'
      ])
    )
    .option('--yes', 'with --revoke: do not ask, even if most nodes do not answer')
    .action(
      act(program, (session, command: Command) =>
        command.opts().revoke === true ? revoke(session, command) : invite(session, command)
      )
    )
}

async function invite(session: Session, command: Command): Promise<void> {
  const { out, signal } = session
  const { expires, once } = command.opts<{ expires?: number | 'never'; once?: boolean }>()
  const client = await session.client()
  const { network, addresses } = await client.node()
  // The invite of a network that anyone may join is only its address, which cannot expire.
  const defaultMs = network.open ? undefined : LIFETIME_MS
  const lifetimeMs = expires === 'never' ? undefined : (expires ?? defaultMs)
  const invite = await client.invite({ ...omitUndefined({ lifetimeMs, once }), signal })
  const expiresMs = await expiryOf(invite)
  out.result({ invite, ...omitUndefined({ expiresMs }) }, () => invite)
  if (isLoopbackOnly(addresses)) {
    out.warn(
      'only nodes on this machine can use this invite: the node listens on loopback only\n' +
        `  For other machines, restart it and invite again: cairn stop; cairn start ${listenHint()}`
    )
    return
  }
  out.info(`On the other machine: cairn join ${out.prose('dim', '(the line above)')}`)
  if (expiresMs !== undefined) out.info(`The invite expires ${momentText(expiresMs)}.`)
}

/** As the node has set it, by its own clock. */
async function expiryOf(invite: string): Promise<number | undefined> {
  const { parseInvite } = await import('@cairn/node')
  const expiresS = parseInvite(invite).key?.terms.expiresS
  return expiresS === undefined ? undefined : 1_000 * expiresS
}

async function revoke(session: Session, command: Command): Promise<void> {
  const { signal } = session
  const client = await session.firstClient()
  const done = await withConsent(session, command, (options) => client.revokeInvites({ ...options, signal }))
  session.out.result(
    { ...done, revoked: true },
    () => `Replaced the network secret: no earlier invite works.\n${remainingText(done)}`
  )
  warnOfUnconfirmed(session, done, 'old invites')
}
