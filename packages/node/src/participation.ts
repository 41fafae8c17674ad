/** The last stage of a node's start: it serves requests, joins the others, and resumes its own work. */
import type { CoreEvent, PeerId } from '@cairn/core'
import { serveRoster } from './admin/expel.ts'
import { serveForget, shareForgotten } from './admin/forget.ts'
import { expelFormerIdentity } from './admin/former-identity.ts'
import { serveSettings, shareSettings } from './admin/network-settings.ts'
import { type Shutdown, withinLimit } from './base/shutdown.ts'
import { serveDeferredRepair } from './health/deferred-repair.ts'
import { serveDuplicateNames } from './health/duplicate-names.ts'
import { serveLossReports } from './health/loss-token.ts'
import { serveNameStatus } from './health/name-status.ts'
import { serveNodeUsage } from './health/node-usage.ts'
import { servePathChecks } from './health/path-check.ts'
import { serveReachability } from './health/reachability.ts'
import { serveTraffic } from './health/traffic.ts'
import { startPromotedNameHandover } from './migrations/promoted-names.ts'
import { createLeaseRenewer } from './names/lease-renewal.ts'
import { followCopies } from './names/replication-factor.ts'
import { announceAddressChanges } from './net/joining.ts'
import type { Shell } from './shell/shell.ts'

/** Registers the RPC handlers. Resolves once the network's settings have been learned from a peer. */
export function serveRequests(shell: Shell) {
  serveReachability(shell)
  servePathChecks(shell)
  serveNameStatus(shell)
  serveDuplicateNames(shell)
  serveLossReports(shell)
  serveNodeUsage(shell)
  serveDeferredRepair(shell)
  serveTraffic(shell)
  serveForget(shell)
  serveRoster(shell)
  return serveSettings(shell)
}

interface Arrival {
  /** The nodes that the last run knew. */
  readonly members: Extract<CoreEvent, { type: 'remember' }>['members']
  /** What the store holds, so that the first comparison finds no false shortage. */
  readonly summaries: readonly CoreEvent[]
  readonly addresses: Extract<CoreEvent, { type: 'join' }>['addresses']
}

export function goOnline(shell: Shell, ending: Shutdown, { members, summaries, addresses }: Arrival): void {
  shell.dispatch({ type: 'ref-forget-nodes', ids: shell.home.forgotten.ids() })
  shell.dispatch({ type: 'remember', members })
  ending.add(() => {
    shell.dispatch({ type: 'stopping' })
    return withinLimit(shell.eventsProcessed())
  })
  shell.sleep.start()
  ending.add(() => withinLimit(shell.sleep.farewell()))
  for (const event of summaries) shell.dispatch(event)
  shell.dispatch({ type: 'join', addresses })
}

/** Starts address announcements, and resumes mirrors and names. */
export async function startParticipating(shell: Shell, ending: Shutdown): Promise<void> {
  const stay = announceAddressChanges(shell.transport, shell.dispatch)
  ending.add(async () => stay())
  shell.mirrors.start()
  shell.changed()
  shell.claims.start()
  shell.refs.start()
  shell.locks.start()
  ending.add(async () => shell.locks.stop())
  const stopExpelling = await expelFormerIdentity(shell)
  ending.add(async () => stopExpelling())
  const unfollow = followCopies(shell)
  ending.add(async () => unfollow())
  const stopHandover = startPromotedNameHandover(shell)
  ending.add(async () => stopHandover())
  await shell.eventsProcessed() // otherwise a busy node would not know its own mirrors yet
}

/** Exchanges with a peer that has connected what gossip does not carry. */
export function syncWith(shell: Shell, peer: PeerId): void {
  shareForgotten(shell, peer)
  shareSettings(shell, peer)
  shell.siblingSearch.onPeerReached()
  void shell.locks.sync([peer])
  if (shell.siblings.signers().length > 0) void shell.quotas?.exchangeSiblings([peer])
}

/** Starts the renewal of the names of the user's other nodes. */
export async function startRenewal(shell: Shell, ending: Shutdown, hasJoined: boolean) {
  const renewer = createLeaseRenewer(shell, shell.siblings)
  ending.add(async () => renewer.stop())
  await renewer.start(hasJoined)
  return renewer
}
