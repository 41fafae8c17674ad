/** `cairn doctor`: how others see this node, and what to do about it. */
import type { Outlook } from '@cairn/client'
import type { Command } from 'commander'
import { EXIT } from '../output/failure.ts'
import { plural, safe } from '../output/format.ts'
import { isLoopbackOnly } from '../session/addresses.ts'
import { act, type Program, type Session } from '../session/session.ts'

export function addDoctor(root: Command, program: Program): void {
  root
    .command('doctor')
    .summary('what others see of this node, and what to do')
    .description(
      'Asks up to five members where they see this node, and has them dial it anew there. Exits with 1 if ' +
        'it is not reached.'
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

function seenLine({ name, by, host = 'an address that it does not tell', reached }: Outlook['seen'][number]) {
  const how = reached.length > 0 ? `reaches port ${reached.join(', ')}` : 'reaches no port'
  return `${safe(name ?? by)} sees this node at ${safe(host.replace(/^\/ip[46]\//, ''))}, and ${how}`
}

export interface Diagnosis {
  isReached: boolean
  /** What is so, and what to do next, in a sentence each. */
  advice: string[]
}

/** What follows from what the others said. */
export function diagnose({ seen, ports, told }: Outlook): Diagnosis {
  const reaching = seen.filter(({ reached }) => reached.length > 0)
  const port = ports[0] ?? 4001
  if (seen.length === 0) {
    const why = 'no member answered, so nobody can say how others see this node'
    return {
      isReached: false,
      advice: [why, 'cairn peers shows who is there; cairn join brings it among others']
    }
  }
  if (reaching.length > 0) {
    const some = `${reaching.length} of ${plural(seen.length, 'member')} reached it by a new connection`
    return { isReached: true, advice: [some] }
  }
  if (told.length > 0 && isLoopbackOnly(told)) {
    const how = 'start it so: cairn stop; cairn start --listen 0.0.0.0:4001'
    return { isReached: false, advice: ['it listens to this machine alone', how] }
  }
  return {
    isReached: false,
    advice: [
      'it takes part by connections that it opens itself, and nobody can open one to it',
      `let TCP port ${port} in: in the firewall of this machine, and forwarded to it by the router`
    ]
  }
}
