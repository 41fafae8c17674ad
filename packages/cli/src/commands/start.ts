/** `cairn start`: a node in the foreground. The first start makes a network, later ones return to it. */

import { CairnError } from '@cairn/core'
import type { Command } from 'commander'
import { findNetwork, placesOf } from '../local/find-network.ts'
import { runNode } from '../local/run-node.ts'
import { collect } from '../session/parse.ts'
import { rulesOf } from '../session/seat-rules.ts'
import { act, type Program } from '../session/session.ts'
import { detach, shouldDetach } from './detach.ts'
import { creation, nodeFlags, nodePlan, replicasOption, type StartOptions, settable } from './options.ts'

export function addStart(root: Command, program: Program): void {
  const command = root
    .command('start')
    .summary('run a node here: alone in a new private network, or where it was before')
    .description(
      'Runs a node in the foreground, until Ctrl-C or `cairn stop`; with -d it goes on by itself. In an ' +
        'empty home it makes a private network of its own, joined with an invite; with --join it joins ' +
        'one; later starts return to it.'
    )
    .option('--open', 'make a network that asks for nothing: any address of a member is enough to join')
    .option('--public', 'make a public network: its members need not trust each other')
    .option('--testnet', 'one to try things in: newcomers count after minutes, not weeks')
    .option('--rule <NAME=VALUE>', 'another rule for it, e.g. ageing=20m; again for more', collect)
    .addOption(settable('--join <WHAT>', 'join by invite, address, or what else cairn join takes'))
    .addOption(replicasOption())
  nodeFlags(command).action(
    act(program, async (session, command: Command) => {
      const { open, join, ...flags } = command.opts<StartOptions>()
      const makes = open === true ? '--open' : rulesOf(flags) && '--public'
      if (makes !== undefined && join !== undefined) {
        throw new CairnError('BAD_REQUEST', `${makes} makes a network and --join joins one`, {
          hint: 'leave one of them out'
        })
      }
      if (shouldDetach(command)) return detach(session)
      const plan = await nodePlan(session, command)
      return runNode(
        join === undefined
          ? { ...plan, ...(await creation(session, command)) }
          : { ...plan, join: await findNetwork(join, placesOf(session)) },
        session
      )
    })
  )
}
