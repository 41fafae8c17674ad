/** The lines that `start` and `join` add among other persons: space, seat, quota, and how others join. */
import { setTimeout as wait } from 'node:timers/promises'
import { CairnError, isPersonal, quotaText, seatText } from '@cairn/core'
import type { CairnNode } from '@cairn/node'
import { duration, size } from '../output/format.ts'

/** The longest wait for a new node to learn the seats, ms: a few round trips. */
const SEATS_MS = 3_000
const POLL_MS = 50

/** @param invites whether to print the command for other machines */
export async function publicSummary(
  node: Pick<CairnNode, 'network' | 'standing' | 'stored' | 'invite'>,
  { invites }: { invites: boolean }
): Promise<string[]> {
  const offer = `  you offer  up to ${size(node.stored().capacity)} of this disk to others (--capacity)`
  const untilMs = performance.now() + SEATS_MS
  while (node.standing()?.seat.state === 'unknown' && performance.now() < untilMs) await wait(POLL_MS)
  const standing = node.standing()
  if (standing === undefined) return isPersonal(node.network) ? [offer] : []
  return [
    offer,
    `  your quota ${quotaText(standing.quota)}`,
    `  seat       ${seatText(standing.seat, duration)}`,
    ...(invites ? joinLines(node) : [])
  ]
}

function joinLines(node: Pick<CairnNode, 'invite'>): string[] {
  try {
    const invite = node.invite()
    return [
      `  Others join with this line, if TCP port ${/\/tcp\/(\d+)/.exec(invite)?.[1]} is open to them:`,
      `    cairn join ${invite}`
    ]
  } catch (error) {
    if (!CairnError.is(error, 'UNREACHABLE')) throw error
    return [
      '  Nobody can join yet, because this machine does not know its public address. Stop the node, and run:',
      '    cairn start --listen 0.0.0.0:4001 --advertise PUBLIC_IP_OR_NAME'
    ]
  }
}
