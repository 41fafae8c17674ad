/** `cairn doctor`: checks that other nodes can reach this one, and that names and buckets have a quorum. */
import type { Outlook } from '@cairn/client'
import type { Command } from 'commander'
import { EXIT } from '../output/failure.ts'
import { plural, safe } from '../output/format.ts'
import { isLoopbackOnly } from '../session/addresses.ts'
import { act, type Program, type Session } from '../session/session.ts'

export function addDoctor(root: Command, program: Program): void {
  root
    .command('doctor')
    .summary('check connectivity and quorums, and suggest fixes')
    .description(
      'Asks up to five nodes to connect to this one, and lists names and buckets that have no quorum or an ' +
        'unresolved fork. Exits with 1 if this node is unreachable or a name needs attention.'
    )
    .action(act(program, doctor))
}

async function doctor({ out, signal, ...session }: Session): Promise<number> {
  const client = await session.firstClient()
  const [outlook, { nameProblems = [] }] = await Promise.all([client.outlook({ signal }), client.status()])
  const { isReached, advice } = diagnose(outlook)
  out.result({ ...outlook, isReached, advice, nameProblems }, () =>
    [
      ...outlook.seen.map(seenLine),
      ...advice.map((one) => `${isReached ? '✓' : '!'} ${one}`),
      ...nameProblems.map(({ message }) => `! ${safe(message)}`)
    ].join('\n')
  )
  return isReached && nameProblems.length === 0 ? EXIT.ok : EXIT.failure
}

function seenLine({ name, by, host = 'an unknown address', reached }: Outlook['seen'][number]) {
  const how = reached.length > 0 ? `reaches port ${reached.join(', ')}` : 'reaches no port'
  return `${safe(name ?? by)} sees this node at ${safe(host.replace(/^\/\w+\//, ''))}, and ${how}`
}

export interface Diagnosis {
  isReached: boolean
  /** Findings and next steps, one sentence each. */
  advice: string[]
}

/** Derives advice from the peers' connection attempts. */
export function diagnose({ seen, ports, told }: Outlook): Diagnosis {
  const reaching = seen.filter(({ reached }) => reached.length > 0)
  const port = ports[0] ?? 4001
  if (seen.length === 0) {
    const why = 'no other node answered, so reachability is unknown'
    return {
      isReached: false,
      advice: [why, 'cairn peers lists the nodes; cairn join adds this node to a network']
    }
  }
  if (reaching.length > 0) {
    const some = `${reaching.length} of ${plural(seen.length, 'node')} reached it by a new connection`
    return { isReached: true, advice: [some] }
  }
  if (told.length > 0 && isLoopbackOnly(told)) {
    const how = 'restart it: cairn stop; cairn start --listen 0.0.0.0:4001'
    return { isReached: false, advice: ['this node listens on loopback only', how] }
  }
  return {
    isReached: false,
    advice: [
      'this node can connect to others, but they cannot connect to it',
      `open TCP port ${port} in the firewall of this machine, and forward it on the router`
    ]
  }
}
