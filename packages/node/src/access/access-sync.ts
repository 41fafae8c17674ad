/**
 * The part of access control that needs no commit. Nodes of a private network exchange the hash of their own
 * full-access token and the times of last use: when they connect, before a listing, and every few minutes
 * after a use. A node reports only its own hash, so no node can revoke or restore the token of another.
 */
import { list, type PeerId, struct, text, varint } from '@cairn/core'
import { asCairnError } from '../base/errors.ts'
import { serialQueue } from '../base/serial-queue.ts'
import { hashOf, type SyncedAccess } from '../home/access.ts'
import { privatePeers, type QueryDeps, queryNodes, serveQuery } from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'
import { createLastUses, LAST_USES_MAX, type LastUses } from './last-use.ts'

type AccessSyncDeps = QueryDeps & Pick<Shell, 'home' | 'privateNetwork'>

/** Interval of saving and sending new uses, ms. A crash loses at most those of this time. */
const SYNC_MS = 5 * 60_000

const report = struct({
  tokenHash: text(64),
  lastUses: list(struct({ id: text(128), atMs: varint }), LAST_USES_MAX)
})
const SYNC = { subject: 'access-sync/1', request: report, response: report }

export interface AccessSync {
  readonly lastUses: Pick<LastUses, 'record' | 'of'>
  /** Never rejects. @param peers all online nodes by default */
  exchange(peers?: readonly PeerId[]): Promise<void>
  /** Whether this is the hash of another member's full-access token, as that member last reported it. */
  isMemberToken(hash: string): boolean
  /** Saves the times of last use. */
  stop(): Promise<void>
}

export function startAccessSync(shell: AccessSyncDeps, saved: SyncedAccess | undefined): AccessSync {
  const { home, core, claimer, privateNetwork } = shell
  const lastUses = createLastUses(saved?.lastUses ?? [], () => Date.now())
  const hashes = new Map(Object.entries(saved?.tokenHashes ?? {}) as [PeerId, string][])
  /** The nodes that have this node's latest report. */
  const upToDate = new Set<PeerId>()
  const serialize = serialQueue()
  let isDirty = false
  let isStopped = false

  const save = (): Promise<void> =>
    serialize(async () => {
      if (!isDirty) return
      isDirty = false
      const tokenHashes = Object.fromEntries(hashes)
      await home.saveSyncedAccess({ tokenHashes, lastUses: lastUses.all() }).catch((cause: unknown) => {
        isDirty = true
        shell.log('warn', `could not save the use of tokens and S3 keys: ${asCairnError(cause).message}`)
      })
    })
  const ownReport = () => ({ tokenHash: hashOf(home.token), lastUses: lastUses.all() })
  const receive = (from: PeerId, theirs: ReturnType<typeof ownReport>): void => {
    if (isStopped) return
    if (lastUses.merge(theirs.lastUses)) isDirty = true
    if (hashes.get(from) === theirs.tokenHash) return
    hashes.set(from, theirs.tokenHash)
    isDirty = true
    void save()
  }
  const exchange: AccessSync['exchange'] = async (peers = privatePeers(shell)) => {
    if (!claimer.shared) return
    for (const peer of peers) upToDate.add(peer)
    try {
      const { answers, silent } = await queryNodes(shell, SYNC, ownReport(), peers)
      for (const [peer, theirs] of answers) receive(peer, theirs)
      for (const peer of silent) upToDate.delete(peer)
    } catch (error) {
      const { code, message } = asCairnError(error)
      if (code !== 'UNREACHABLE') shell.log('warn', `could not exchange token hashes: ${message}`)
    }
  }

  if (claimer.shared) {
    serveQuery(shell, SYNC, (theirs, from) => {
      receive(from, theirs)
      return ownReport()
    })
  }
  const timer = setInterval(() => {
    void save()
    void exchange(privatePeers(shell).filter((peer) => !upToDate.has(peer)))
  }, SYNC_MS).unref()
  return {
    exchange,
    lastUses: {
      of: lastUses.of,
      record(id) {
        lastUses.record(id)
        isDirty = true
        if (upToDate.size > 0) upToDate.clear()
      }
    },
    isMemberToken: (hash) =>
      [...hashes].some(
        ([id, theirs]) =>
          theirs === hash && privateNetwork?.gatekeeper.admits(id) && core.roster?.nodes.has(id)
      ),
    stop() {
      isStopped = true
      clearInterval(timer)
      return save()
    }
  }
}
