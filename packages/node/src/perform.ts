/** Dispatch of the core's actions to the subsystems that perform them. */

import { cidOfKey } from '@cairn/blocks'
import { type CoreAction, isBehindNat } from '@cairn/core'
import { recordDeparture, updateForgotten } from './admin/forget.ts'
import { asCairnError } from './base/errors.ts'
import { listSlots, lookUp } from './blocks/anti-entropy.ts'
import { makeChallenge, prove, reportFault } from './blocks/audits.ts'
import { collect, fetchClaims, forgetClaims, listTombstoned, lookUpClaims } from './blocks/gc.ts'
import { dropExpired, listOwned } from './blocks/lease-expiry.ts'
import { listCopies, trimReplicas, verifyCopies } from './blocks/surplus-replicas.ts'
import { logConnectivity } from './health/connectivity.ts'
import { trackVisits } from './health/loss-token.ts'
import { isolationText } from './health/status-text.ts'
import type { CoreAnswer } from './shell/runtime.ts'
import type { Shell } from './shell/shell.ts'

/** Performs an action. Shutdown waits for asynchronous ones. */
export function perform(shell: Shell, action: CoreAction): void {
  // The table's type guarantees that the handler matches the action.
  const handle = HANDLERS[action.type] as (shell: Shell, action: CoreAction) => unknown
  const work = handle(shell, action)
  if (work instanceof Promise) void shell.during(work)
}

const ofRefs = ({ refs }: Shell, action: Parameters<Shell['refs']['perform']>[0]) => refs.perform(action)
const ofMirrors = ({ mirrors }: Shell, action: Parameters<Shell['mirrors']['perform']>[0]) =>
  mirrors.perform(action)

const HANDLERS: { [T in CoreAction['type']]: (shell: Shell, action: CoreAction & { type: T }) => unknown } = {
  send: ({ send }, { to, message }) => send(to, message),
  dial({ transport }, { addresses, peer }) {
    // Failures are not reported: the core notices the silence and retries.
    transport.dial(addresses, peer).catch(() => undefined)
  },
  'improve-path': ({ transport }, { peer, routes }) => transport.improvePath(peer, routes),
  // Not returned, because shutdown must not wait for a silent peer.
  'check-path': ({ transport }, { peer }) => void transport.checkPath(peer),
  async 'dial-anew'({ transport, dispatch }, { peer }) {
    dispatch({
      type: 'dialled-anew',
      peer,
      reached: await transport.canDial(peer),
      host: transport.hostOf(peer)
    })
  },
  async reserve({ transport, dispatch }, { relay }) {
    dispatch({ type: 'reserved', relay, isGranted: await transport.reserve(relay) })
  },
  'seek-address': ({ outside }) => outside.seek(),
  async reach({ transport, dispatch }, { peer, addresses }) {
    // For a peer that cannot be dialled, use the observed address of its direct connection.
    const address = (await transport.probeAddresses(peer, addresses)) ?? (await transport.observeHost(peer))
    dispatch({ type: 'reached', peer, address })
  },
  member(shell, { member, was }) {
    const { transport, events, nameOf } = shell
    const { id: peer, state } = member
    transport.setAddresses(peer, member.addresses, isBehindNat(member))
    if (peer === shell.id) logConnectivity(shell)
    shell.sleep.onMember(member, was)
    if (state === was) return
    trackVisits(shell, member, was)
    if (state === 'alive') shell.siblingSearch.onPeerReached()
    if (state === 'dead') transport.disconnect(peer)
    if (state === 'left') recordDeparture(shell, member)
    if (state === 'alive') updateForgotten(shell, peer, member.incarnation)
    else if (shell.home.forgotten.has(member)) shell.dispatch({ type: 'ref-forget-nodes', ids: [peer] })
    events.emit({ type: 'member', peer, name: nameOf(peer), state, was, atMs: Date.now() })
  },
  forget: ({ transport }, { id }) => transport.setAddresses(id, []),
  'persist-members': persistMembers,
  discover: ({ transport }, { how }) => transport.discover(how),
  alone: (shell, { missed }) => shell.log('warn', isolationText(shell, missed)),
  log: ({ log }, { text }) => log('info', text),
  'send-blocks': ({ uploads }, action) => uploads.send(action),
  'put-settled': ({ uploads }, action) => uploads.settled(action),
  'put-finished': ({ uploads }, action) => uploads.over(action),
  'fetch-blocks': ({ reads }, action) => reads.fetch(action),
  'cancel-fetch': ({ reads }, { transfer }) => reads.cancel(transfer),
  'read-finished': ({ reads }, action) => reads.over(action),
  'list-slots': listSlots,
  'look-up': lookUp,
  summarize: (shell) => shell.summariesDelivered(),
  'persist-ref': ofRefs,
  'drop-ref': ofRefs,
  'persist-boot'(shell, action) {
    if (action.isBehind) {
      shell.losses.record() // a node that was restored has lost its later blocks too
      shell.sleep.renew()
    }
    ofRefs(shell, action)
  },
  'ref-read-finished': ofRefs,
  'ref-drafted': ofRefs,
  'ref-updated': ofRefs,
  'refs-listed': ofRefs,
  'refs-unlisted': ofRefs,
  'refs-merged': ofRefs,
  'scan-archive': ofRefs,
  'tend-archive': ofRefs,
  'ref-changed': ofRefs,
  'renew-ref': ofRefs,
  'collect-ref': ({ claims }, action) => claims.perform(action),
  'claim-forks': ({ claims }, action) => claims.perform(action),
  'mirror-fetch': ofMirrors,
  'mirror-persist': ofMirrors,
  'mirror-free': ofMirrors,
  'mirror-drop': ofMirrors,
  'check-copy': checkCopy,
  'list-copies': listCopies,
  'verify-copies': verifyCopies,
  trim: trimReplicas,
  'take-claims': fetchClaims,
  'look-up-claims': lookUpClaims,
  'list-unclaimed': listTombstoned,
  collect,
  'list-owned': listOwned,
  'drop-expired': dropExpired,
  'forget-claims': forgetClaims,
  'make-challenge': makeChallenge,
  prove,
  'scrub-message': ({ scrubs }, { from, message }) => scrubs.receive(from, message),
  fault: reportFault,
  rpc({ coreRequests, dispatch }, { request, token, to: from }) {
    // Not returned, because shutdown must not wait for a silent node.
    const called = coreRequests.get(request)?.call?.(from)
    void called?.then((isAnswered) => dispatch({ type: 'rpc-settled', token, from, isAnswered }))
  },
  queried: resolveRequest,
  challenged: resolveRequest,
  surveyed: resolveRequest,
  inquired: resolveRequest,
  'at-risk-listed': resolveRequest
}

function resolveRequest({ coreRequests: requests }: Shell, action: CoreAnswer): void {
  requests.get(action.request)?.resolve(action)
  requests.delete(action.request)
}

function persistMembers(
  shell: Shell,
  { incarnation, isHidden, externalHost, siteHost, members }: CoreAction & { type: 'persist-members' }
): Promise<void> {
  const save = async () => {
    await shell.home.saveMembers(members.map((member) => ({ ...member, name: shell.nameOf(member.id) })))
    const settings = await shell.home.settings()
    if (settings !== undefined)
      await shell.home.saveSettings({ ...settings, incarnation, hidden: isHidden, externalHost, siteHost })
  }
  return save().catch((error: unknown) => {
    shell.log('warn', `could not save the addresses of other nodes: ${asCairnError(error).message}`)
  })
}

/** Verifies a replica that another node reported as corrupt. A corrupt one is fetched again. */
async function checkCopy(shell: Shell, action: CoreAction & { type: 'check-copy' }): Promise<void> {
  const { key, from, reason } = action
  try {
    // this node found the damage itself, or never had the copy
    if ((await shell.store.stat(key)) === undefined) return
    const isIntact = (await shell.store.get(key)) !== undefined
    const found = isIntact
      ? 'the local copy is intact'
      : 'the local copy is damaged and will be fetched again'
    shell.log(
      'warn',
      `${shell.nameOf(from)} received a bad copy of ${cidOfKey(key, 'raw')} (${reason}): ${found}`
    )
  } catch (error) {
    shell.log('error', `${cidOfKey(key, 'raw')} can't be read: ${asCairnError(error).message}`)
  }
}
