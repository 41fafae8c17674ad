/** `cairn start`: run a node. The first start creates a network; later starts rejoin it. */

import { CairnError } from '@cairn/core'
import { type Command, Option } from 'commander'
import { bootstrap, refuseIfLeft, requireNetwork } from '../local/bootstrap.ts'
import { findRejoining, inviteIn } from '../local/find-network.ts'
import { refuseOtherUser } from '../local/home-owner.ts'
import { type NodePlan, runNode } from '../local/run-node.ts'
import { collect } from '../session/parse.ts'
import { rulesOf } from '../session/seat-rules.ts'
import { act, need, type Program, type Session } from '../session/session.ts'
import { detach, logFileOf, shouldDetach } from './detach.ts'
import { creation, nodeFlags, nodePlan, replicasOption, type StartOptions, settable } from './options.ts'

export function addStart(root: Command, program: Program): void {
  const command = root
    .command('start')
    .summary('start a node; the first start creates a private network')
    .description(
      'Run a node until Ctrl-C or `cairn stop`, or in the background with -d. With an empty data ' +
        'directory it creates a private network that others join by invite, or joins one with --join. ' +
        'Later starts rejoin the same network. With CAIRN_S3_ACCESS_KEY, CAIRN_S3_SECRET_KEY and ' +
        'CAIRN_S3_BUCKETS it serves S3, and creates that key and those buckets. With ' +
        "CAIRN_S3_DEFAULTS=minio, new buckets get MinIO's treatment of CORS, ACLs and leading slashes."
    )
    .addOption(
      new Option('--friends', 'create a network by invite in which each person owns their data').conflicts([
        'open',
        'public',
        'testnet',
        'rule'
      ])
    )
    .option('--open', "create an open network: anyone who knows a node's address can join")
    .option('--public', 'create a public network, whose nodes need not trust each other')
    .option('--testnet', 'create a public test network: new nodes count after minutes, not weeks')
    .option(
      '--rule <NAME=VALUE>',
      'override a rule of a public network, e.g. ageing=20m (repeatable)',
      collect
    )
    .addOption(settable('--join <WHAT>', 'join a network; takes the same values as cairn join'))
    .option(
      '--invite-file <FILE>',
      'with an empty data directory, wait for this file and join with its invite'
    )
    .option(
      '--founder <NAME>',
      'with --invite-file: the node with this --name creates the network, ' +
        'unless the file exists or a --seed answers'
    )
    .addOption(replicasOption())
  nodeFlags(command).action(
    act(
      program,
      async (session, command: Command) => {
        const { join, ...flags } = command.opts<StartOptions>()
        const creationFlag = creationFlagIn(flags)
        if (creationFlag !== undefined && join !== undefined) {
          throw new CairnError(
            'BAD_REQUEST',
            `${creationFlag} creates a network and cannot be combined with --join`,
            {
              hint: 'use only one of them'
            }
          )
        }
        if (flags.inviteFile !== undefined && join !== undefined) {
          throw new CairnError('BAD_REQUEST', '--invite-file cannot be combined with --join or CAIRN_JOIN', {
            hint: 'use only one of them'
          })
        }
        if (flags.founder !== undefined) {
          need(flags.inviteFile, '--founder needs --invite-file', 'name the file that will hold the invite')
        }
        await refuseOtherUser(session.home)
        if (shouldDetach(command)) return detach(session, command)
        const plan = await nodePlan(session, command)
        return runNode({ ...plan, ...(await networkPlan(session, command, plan)) }, session)
      },
      { logFile: logFileOf }
    )
  )
}

function creationFlagIn(flags: StartOptions): string | undefined {
  if (flags.friends) return '--friends'
  return flags.open ? '--open' : rulesOf(flags) && '--public'
}

/** Whether a new data directory creates a network or joins one. */
async function networkPlan(
  session: Session,
  command: Command,
  { home, name, seeds = [] }: NodePlan
): Promise<Pick<NodePlan, 'create' | 'join' | 'local'>> {
  const { join, inviteFile, founder } = command.opts<StartOptions>()
  if (inviteFile === undefined) await refuseIfLeft(home)
  if (join?.trim() === '') {
    await requireNetwork(home)
    return {}
  }
  if (join !== undefined) return await findRejoining(join, session, session.out.warn)
  if (inviteFile === undefined) return creation(session, command)
  const { out, signal } = session
  const isFounder = founder !== undefined && founder === name
  const start = await bootstrap({ home, inviteFile, isFounder, seeds, waiting: out.info, signal })
  if (start.type === 'join') return { join: await inviteIn(start.invite) }
  return start.type === 'create' ? creation(session, command) : {}
}
