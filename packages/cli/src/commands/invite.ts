/** `cairn invite`: the one string that lets another machine join. */
import type { Command } from 'commander'
import { isLoopbackOnly, LISTEN_HINT } from '../session/addresses.ts'
import { act, type Program } from '../session/session.ts'

export function addInvite(root: Command, program: Program): void {
  root
    .command('invite')
    .summary('print the string that lets another machine join')
    .description(
      'Prints one string that lets another machine join. It holds the secret of the network: keep it so.'
    )
    .action(
      act(program, async (session) => {
        const client = await session.client()
        const invite = await client.invite()
        session.out.result({ invite }, () => invite)
        if (isLoopbackOnly((await client.node()).addresses)) {
          session.out.warn(
            'only nodes on this machine can use it: this one listens to nobody else\n' +
              `  for others, start it so and invite again: cairn stop; cairn start ${LISTEN_HINT}`
          )
          return
        }
        session.out.note(`On the other machine: cairn join ${session.out.prose('dim', '(the line above)')}`)
      })
    )
}
