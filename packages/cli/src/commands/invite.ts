/** `cairn invite`: print the string with which another machine joins. */
import type { Command } from 'commander'
import { isLoopbackOnly, LISTEN_HINT } from '../session/addresses.ts'
import { act, type Program } from '../session/session.ts'

export function addInvite(root: Command, program: Program): void {
  root
    .command('invite')
    .summary('print an invite for another machine')
    .description('Print an invite for another machine. It contains the network secret: keep it private.')
    .action(
      act(program, async (session) => {
        const client = await session.client()
        const invite = await client.invite()
        session.out.result({ invite }, () => invite)
        if (isLoopbackOnly((await client.node()).addresses)) {
          session.out.warn(
            'only nodes on this machine can use this invite: the node listens on loopback only\n' +
              `  For other machines, restart it and invite again: cairn stop; cairn start ${LISTEN_HINT}`
          )
          return
        }
        session.out.note(`On the other machine: cairn join ${session.out.prose('dim', '(the line above)')}`)
      })
    )
}
