/**
 * Discovery of siblings: the other nodes that have this node's encryption key, whether they still run or were
 * lost. Where each person owns their data, this node finds their keys in the escrow. A node that misses a
 * sibling would create that sibling's names again, and hide them.
 *
 * A new node deposits its key, and then sends its proofs (`../quota/persons.ts`), upon which its online
 * siblings search. Among friends a node also searches after it has reached a peer, and before it creates a
 * name. That finds a sibling which is never online at the same time.
 */
import type { PeerId } from '@cairn/core'
import { SIBLINGS_MAX } from '@cairn/core'
import { serialQueue } from '../base/serial-queue.ts'
import type { Identity } from '../home/identity.ts'
import { isAmongFriends } from '../home/network.ts'
import type { NodeRefs } from '../shell/names.ts'
import type { Quotas, SiblingSearch, Siblings } from '../shell/people.ts'
import type { Runtime } from '../shell/runtime.ts'
import { escrowOf } from './key-escrow.ts'

interface SiblingSearchComponents extends Runtime {
  readonly siblings: Siblings
  readonly quotas: Pick<Quotas, 'exchangeSiblings' | 'onProofs'> | undefined
  readonly refs: NodeRefs
}

/** Nodes that come online within this time, ms, share one search. So do names that are created within it. */
const SEARCH_SPACING_MS = 1_000

export function createSiblingSearch(shell: SiblingSearchComponents): SiblingSearch {
  const { home, network, siblings, quotas, transport, log, nameOf } = shell
  const { signers } = siblings
  let latest: { startedMs: number; finished: Promise<void> } | undefined
  let isScheduled = false
  const serial = serialQueue()
  const isKnown = (id: PeerId): boolean => id === home.identity.id || signers().some((one) => one.id === id)
  const add = async (key: Identity): Promise<void> => {
    if (isKnown(key.id)) return
    if (signers().length >= SIBLINGS_MAX)
      return log('warn', `${key.id} is ignored: ${SIBLINGS_MAX} other nodes have the same encryption key`)
    await siblings.add(key)
    log('info', `${nameOf(key.id)} has the same encryption key: its names can be used here`)
  }
  const openEscrow = async () => {
    const [secret] = network.personal ? await shell.secrets() : []
    return secret && escrowOf(shell, secret)
  }
  /** Returns the nodes that have made a deposit. */
  const readEscrow = async (): Promise<PeerId[]> => {
    const keys = (await (await openEscrow())?.keys()) ?? []
    for (const key of keys) await serial(() => add(key))
    return keys.map(({ id }) => id)
  }
  const sendProofs = async (): Promise<void> => {
    if (signers().length > 0) await quotas?.exchangeSiblings(transport.connectedPeers())
  }
  const search = async (): Promise<void> => {
    const before = signers()
    shell.usable()
    await shell.during(readEscrow())
    // Not awaited, because a sibling may be waiting for this search before it answers.
    if (signers() !== before) void sendProofs()
  }
  const searchUnlessRecent = (): Promise<void> => {
    if (latest === undefined || performance.now() - latest.startedMs >= SEARCH_SPACING_MS)
      latest = { startedMs: performance.now(), finished: search() }
    return latest.finished
  }
  quotas?.onProofs(async (person) => {
    if (person.some(isKnown) && !person.every(isKnown)) await search()
  })
  return {
    async exchangeKeys() {
      const escrow = await openEscrow()
      if (escrow === undefined) return
      try {
        const isDeposited = (await readEscrow()).includes(home.identity.id)
        if (isDeposited && !(await escrow.needsOtherVoters())) return
        await escrow.deposit()
        await readEscrow() // of two nodes that deposit at the same time, at least one then finds the other
      } finally {
        await sendProofs()
      }
    },
    onPeerReached() {
      if (!isAmongFriends(network)) return
      latest = undefined
      if (isScheduled) return
      isScheduled = true
      setTimeout(() => {
        isScheduled = false
        searchUnlessRecent().catch(() => undefined) // the next round of renewal reports a failure
      }, SEARCH_SPACING_MS).unref()
    },
    searchUnlessRecent
  }
}
