/** `cairn doctor`: checks this node's reachability and machine, and the health of the network. */
import type { NodeStatus, Outlook } from '@cairn/client'
import type { Command } from 'commander'
import { EXIT } from '../output/failure.ts'
import { plural, safe } from '../output/format.ts'
import { isLoopbackOnly } from '../session/addresses.ts'
import { act, type Program, type Session } from '../session/session.ts'
import { machineChecks, networkChecks, publicChecks } from './doctor-checks.ts'
import { pathChecks } from './doctor-paths.ts'

export function addDoctor(root: Command, program: Program): void {
  root
    .command('doctor')
    .summary('check connectivity, clocks, disks, nodes and quorums')
    .description(
      'Asks up to five nodes to connect to this one, and sends 4 kB each way between all pairs of up to 32 ' +
        'nodes, or to five nodes of a public network. ' +
        'Checks that its advertised names resolve, that other ' +
        "nodes' clocks are within 30 s, that it may open 4,096 files (on Linux), and that its disks work " +
        'and are under 90% full. Lists names and buckets that have no quorum or an unresolved fork. In a ' +
        'private network, also reports offline nodes and missing copies; in a public one, the seat and ' +
        'the quota. Suggests a fix for each fault, and exits with 1 if there is any.'
    )
    .action(act(program, doctor))
}

async function doctor({ out, signal, ...session }: Session): Promise<number> {
  const client = await session.firstClient()
  const [status, peers] = await Promise.all([client.status(), client.peers()])
  // Afterwards, because on a faulty line the test of the paths breaks connections.
  const outlook = await client.admin.outlook({ signal })
  const { nameProblems = [], disks, connection } = status
  const { isReached, advice } = diagnose(outlook, connection)
  const checks = [
    ...machineChecks(outlook, disks),
    ...pathChecks(outlook, peers),
    ...(outlook.isPublic ? publicChecks(status) : networkChecks(peers, status))
  ]
  out.report({ ...outlook, isReached, connection, advice, checks, nameProblems }, () =>
    [
      ...outlook.seen.map(seenLine),
      ...advice.map((one) => `${isReached ? '✓' : '!'} ${one}`),
      ...(connection.warning === undefined ? [] : [`! ${safe(connection.warning)}`]),
      ...checks.map(({ ok, message }) => `${ok ? '✓' : '!'} ${safe(message)}`),
      ...nameProblems.map(({ message }) => `! ${safe(message)}`)
    ].join('\n')
  )
  return isReached && checks.every(({ ok }) => ok) && nameProblems.length === 0 ? EXIT.ok : EXIT.failure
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
export function diagnose(
  { seen, ports, told: advertised }: Outlook,
  connection: NodeStatus['connection']
): Diagnosis {
  const reaching = seen.filter(({ reached }) => reached.length > 0)
  const port = ports[0] ?? 4001
  if (seen.length === 0) {
    const why = 'no other node answered, so reachability is unknown'
    return {
      isReached: false,
      advice: [why, 'cairn peers lists the nodes; cairn join adds this node to a network']
    }
  }
  if (connection.type === 'relayed') {
    return { isReached: true, advice: [`this node is ${safe(connection.message)}; it needs no open port`] }
  }
  if (reaching.length > 0) {
    const some = `${reaching.length} of ${plural(seen.length, 'node')} reached it by a new connection`
    return { isReached: true, advice: [some] }
  }
  if (isLoopbackOnly(advertised)) {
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
