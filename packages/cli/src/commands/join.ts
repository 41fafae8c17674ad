/** `cairn join`: start a node that joins a network by invite, address, peers file, DNS or mDNS. */
import { createInterface } from 'node:readline'
import { buffer } from 'node:stream/consumers'
import { decodeText } from '@cairn/blocks'
import type { Command } from 'commander'
import { isDetached } from '../local/background.ts'
import { findJoining, searchLocationsOf } from '../local/find-network.ts'
import { refuseOtherUser } from '../local/home-owner.ts'
import { runNode } from '../local/run-node.ts'
import { parseJoin } from '../session/parse.ts'
import { act, need, type Program, type Session } from '../session/session.ts'
import { detach, logFileOf, shouldDetach } from './detach.ts'
import { nodeFlags, nodePlan } from './options.ts'

export function addJoin(root: Command, program: Program): void {
  const command = root
    .command('join')
    .argument(
      '[INVITE|ADDRESS|FILE|NAME]',
      'the output of `cairn invite`, a file with it, HOST:PORT, a peers file, a DNS name or ' +
        'testnet; - reads the invite from stdin, which keeps it out of the shell history'
    )
    .summary('start a node that joins a network')
    .description(
      'Start a node that joins a network, in the foreground unless -d is given. Identify the network by an ' +
        "invite or a file with one, a node's HOST:PORT (open and public networks), a peers file (see " +
        'cairn network peers) or a DNS name. ' +
        'The name testnet joins the network that cairn testnet runs on this machine. ' +
        'With no argument, search the local network (mDNS).'
    )
  nodeFlags(command).action(
    act(
      program,
      async (session, input: string | undefined, command: Command) => {
        await refuseOtherUser(session.home)
        if (shouldDetach(command))
          return detach(session, command, input === '-' ? await readInvite(session) : undefined)
        if (process.env.npm_command === 'exec' && !isDetached() && input?.includes('/p2p/') === true) {
          session.out.warn('npx shows the invite in the process list while it runs; use join - or add -d')
        }
        const plan = await nodePlan(session, command)
        if (input === undefined) {
          session.out.info('searching the local network for a node')
          return runNode({ ...plan, mdns: true }, session)
        }
        const text = input === '-' ? parseJoin(await readInvite(session)) : input
        need(text === '' ? undefined : text, 'no invite on stdin', 'cairn invite | ssh HOST cairn join -')
        return runNode({ ...plan, ...(await findJoining(text, searchLocationsOf(session))) }, session)
      },
      { logFile: logFileOf }
    )
  )
}

/** Reads the invite from a pipe, or from a terminal until it is complete or an empty line follows. */
async function readInvite({ out, signal }: Session): Promise<string> {
  const { stdin, stderr } = out.streams
  if (stdin.isTTY !== true) return decodeText(await buffer(stdin), { what: 'stdin' })
  const { parseInvite } = await import('@cairn/node')
  const isComplete = (text: string): boolean => {
    try {
      return parseInvite(parseJoin(text)).network !== undefined
    } catch {
      return false // more lines may follow
    }
  }
  stderr.write('Paste the invite (an empty line ends it): ')
  const lines = createInterface({ input: stdin, signal })
  let text = ''
  for await (const line of lines) {
    text += `${line}\n`
    if (line.trim() === '' || isComplete(text)) break
  }
  signal.throwIfAborted()
  return text
}
