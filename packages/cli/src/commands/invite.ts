/** `cairn invite`: print the string with which another machine joins, or revoke all earlier ones. */
import { omitUndefined } from '@cairn/core'
import { type Command, Option } from 'commander'
import { momentText } from '../output/format.ts'
import { isLoopbackOnly, listenHint } from '../session/addresses.ts'
import { parseExpires } from '../session/parse.ts'
import { act, type Program, type Session } from '../session/session.ts'
import { remainingText, warnOfUnconfirmed, withConsent } from './expel.ts'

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
      text === 'never' ? Infinity : parseExpires(text)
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
  const { expires: lifetimeMs, once } = command.opts<{ expires?: number; once?: boolean }>()
  const client = await session.client()
  const { addresses } = await client.node()
  const invite = await client.invite({ ...omitUndefined({ lifetimeMs, once }), signal })
  const expiresMs = (await import('@cairn/node')).inviteExpiryMs(invite)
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

async function revoke(session: Session, command: Command): Promise<void> {
  const { signal } = session
  const client = await session.firstClient()
  const done = await withConsent(session, command, (options) =>
    client.admin.revokeInvites({ ...options, signal })
  )
  session.out.result(
    { ...done, revoked: true },
    () => `Replaced the network secret: no earlier invite works.\n${remainingText(done)}`
  )
  warnOfUnconfirmed(session, done, 'old invites')
}
