/** The requests of the check to every node, including the local one. */
import {
  blockKeyCodec,
  bool,
  bytes,
  CairnError,
  claimantOf,
  type Decoded,
  hex,
  list,
  optional,
  PART_BYTES_MAX,
  type PeerId,
  peerIdCodec,
  registerCodec,
  SIBLINGS_MAX,
  SLOTS,
  storedRef,
  struct,
  text,
  varint
} from '@cairn/core'
import { CLAIMS_PER_BLOCK_MAX, type Store } from '@cairn/store'
import { within } from '../base/within.ts'
import { ownerOf } from '../blocks/owners.ts'
import { claimantsOf } from '../claims/checked-names.ts'
import { isAmongFriends } from '../home/network.ts'
import { ownKeyIds, sharesClaims } from '../shell/own-keys.ts'
import { type RpcQuery, serveQuery } from '../shell/queries.ts'
import type { Shell } from '../shell/shell.ts'

export type RpcDeps = Pick<
  Shell,
  | 'network'
  | 'claimer'
  | 'siblings'
  | 'siblingSearch'
  | 'crypto'
  | 'core'
  | 'store'
  | 'rpcHandlers'
  | 'uploads'
  | 'claims'
  | 'during'
  | 'drained'
  | 'log'
>

/** Blocks and claims after which a response ends. At under 80 bytes each they fit an RPC message. */
const ITEMS_MAX = 6_000
/** A scan responds after this much work, ms, well before its request times out. */
const SCAN_MS = 2_000
/** Slots per index scan, and blocks per slot in it. A larger slot continues in pages of its own. */
const SLOTS_AT_ONCE = 256
const FIRST_PAGE_BLOCKS = 32
const PAGE_BLOCKS = 1_024
/** Claimants in a response. A node with more work in progress counts as busy. */
const PENDING_MAX = 10_000

export interface FsckQuery<Q, R> extends RpcQuery<Q, R> {
  serve(shell: RpcDeps, request: Q): Promise<R>
}
export type Cursor = Decoded<typeof cursor>

const query = <Q, R>(definition: FsckQuery<Q, R>): FsckQuery<Q, R> => definition
const claimant = text(128)
const cursor = struct({ slot: varint, after: optional(blockKeyCodec) })
const claims = list(registerCodec, CLAIMS_PER_BLOCK_MAX)
const blocks = list(struct({ key: blockKeyCodec, held: bool, claims }), ITEMS_MAX)

/** The next page of the blocks that a node stores. The scan is over at slot `SLOTS`. */
export const SCAN = query({
  subject: 'fsck-scan',
  request: cursor,
  response: struct({ blocks, next: cursor }),
  async serve({ store }, from) {
    const found: Decoded<typeof blocks> = []
    const untilMs = performance.now() + SCAN_MS
    let items = 0
    let next = from
    for await (const { slot, heads } of pagesFrom(store, from)) {
      if (slot > next.slot) next = { slot, after: undefined }
      if (performance.now() > untilMs && next !== from) return { blocks: found, next }
      for (const { key, claims } of heads) {
        if (items >= ITEMS_MAX) return { blocks: found, next }
        found.push({ key, held: true, claims: [...claims] })
        items += 1 + claims.length
        next = { slot, after: key }
      }
    }
    return { blocks: found, next: { slot: SLOTS, after: undefined } }
  }
})

/** The same among friends, with only the live claims of these owners. */
export const SCAN_OWNED = query({
  subject: 'fsck-scan-owned',
  request: struct({ from: cursor, owners: list(peerIdCodec, 1 + SIBLINGS_MAX) }),
  response: SCAN.response,
  async serve(shell, { from, owners }) {
    const page = await SCAN.serve(shell, from)
    const ownerByClaimant = new Map<string, PeerId | undefined>()
    for (const block of page.blocks) {
      const live = block.claims.filter((claim) => claim.live)
      for (const { claimant } of live) {
        if (ownerByClaimant.get(claimant) === undefined)
          ownerByClaimant.set(claimant, await ownerOf(shell.store, claimant, block.key))
      }
      block.claims = live.filter(({ claimant }) => owners.some((id) => id === ownerByClaimant.get(claimant)))
    }
    return { blocks: page.blocks.filter(({ claims }) => claims.length > 0), next: page.next }
  }
})

async function* pagesFrom(store: Store, from: Cursor) {
  for (let first = from.slot; first < SLOTS; first += SLOTS_AT_ONCE) {
    const slots = Array.from({ length: Math.min(SLOTS_AT_ONCE, SLOTS - first) }, (_, i) => first + i)
    const firstPages = await store.lists(slots, FIRST_PAGE_BLOCKS)
    for (const slot of slots) {
      let after = slot === from.slot ? from.after : undefined
      if (after === undefined) {
        const heads = firstPages.get(slot) ?? []
        if (heads.length > 0 || slot === first) yield { slot, heads }
        after = heads[FIRST_PAGE_BLOCKS - 1]?.key
      }
      while (after !== undefined) {
        const heads = await store.list(slot, { after, limit: PAGE_BLOCKS })
        yield { slot, heads }
        after = heads[PAGE_BLOCKS - 1]?.key
      }
    }
  }
}

/** The current claims on blocks, including collected ones. The response may cover only the first keys. */
export const LOOK_UP = query({
  subject: 'fsck-look-up',
  request: list(blockKeyCodec, ITEMS_MAX),
  response: blocks,
  async serve({ store }, keys) {
    const heads = await store.knownHeads(keys)
    const all = keys.map((key, i) => ({ key, held: !!heads[i]?.held, claims: [...(heads[i]?.claims ?? [])] }))
    let items = 0
    return all.filter((block) => {
      const fits = items < ITEMS_MAX
      items += 1 + block.claims.length
      return fits
    })
  }
})

/** The proof of a claim, which has the fields that its tombstone needs. */
export const PROOF = query({
  subject: 'fsck-proof',
  request: struct({ key: blockKeyCodec, claimant }),
  response: struct({ proof: optional(bytes(PART_BYTES_MAX)) }),
  async serve({ store }, { key, claimant }) {
    return { proof: (await store.known(key))?.claims.find((claim) => claim.claimant === claimant)?.proof }
  }
})

/**
 * Whether a node is creating this name, with claims of at most this sequence. Any answer also shows that the
 * node reads fences, which one of `OLDEST_RELEASE` does not.
 */
export const IS_CREATING = query({
  subject: 'fsck-is-creating',
  request: struct({ id: hex(32), sequence: varint }),
  response: bool,
  serve: ({ claims }, target) => claims.uploads.has(target)
})

/**
 * Has a node end the claims that it knows to be unneeded. Responds with the claimants that it may still use
 * or end, unless it has not finished in time. The collectors of names go first, and all others in the last
 * round.
 */
export const RELEASE = query({
  subject: 'release-now',
  request: struct({ waitMs: varint, isLast: bool }),
  response: struct({ pending: optional(list(claimant, PENDING_MAX)), hasFailed: bool }),
  async serve(shell, { waitMs, isLast }) {
    const { pending, hasFailed = false } =
      (await within(waitMs, release(shell, isLast ? 'all' : 'collector'))) ?? {}
    return {
      pending: pending !== undefined && pending.length <= PENDING_MAX ? pending : undefined,
      hasFailed
    }
  }
})

/** Follows the way of an upload's claims, from its journal to a pin's proposal, so that none is missed. */
async function release(
  shell: RpcDeps,
  scope: 'collector' | 'all'
): Promise<{ pending: string[]; hasFailed: boolean }> {
  const { crypto, core, uploads } = shell
  await shell.during(uploads.releaseFinished()).catch((error: unknown) => {
    if (!CairnError.is(error)) throw error
    shell.log('warn', `could not release finished uploads: ${error.message}`)
  })
  const uploadIds = await uploads.unreleased()
  await shell.drained()
  const names = await shell.during(shell.claims.releaseNow(scope))
  const unreleased = new Set([...names.pending, ...names.withFallbacks])
  const { table } = core.refs
  const records = [
    ...table.stored.values().flatMap(({ entry }) => entry.rivals),
    ...[...unreleased].flatMap((id) => storedRef(table, id)?.entry.best ?? [])
  ]
  const signers = ownKeyIds(shell)
  const of = (kind: 'ref' | 'upload', id: string) =>
    signers.map((owner) => claimantOf({ kind, owner, id }, crypto.sha256))
  const pending = [
    ...uploadIds.flatMap((id) => of('upload', id)),
    ...[...unreleased].flatMap((id) => of('ref', id)),
    ...records.flatMap(({ record }) => claimantsOf(shell, record, signers).all)
  ]
  return { pending, hasFailed: names.hasFailed }
}

/** Strangers must not start a scan of the disk. */
export function hasFsck({ claimer, network }: Pick<Shell, 'claimer' | 'network'>): boolean {
  return claimer.shared || isAmongFriends(network)
}

export function serveFsck(shell: RpcDeps): void {
  if (!hasFsck(shell)) return
  const serve = <Q, R>(query: FsckQuery<Q, R>) =>
    serveQuery(shell, query, (request) => query.serve(shell, request))
  if (shell.claimer.shared) serve(SCAN)
  else serve(SCAN_OWNED)
  serve(LOOK_UP)
  serve(PROOF)
  serve(IS_CREATING)
  serveQuery(shell, RELEASE, async (request, from) => {
    // A new machine of the same user is unknown until the next exchange of keys.
    if (!sharesClaims(shell, from)) await shell.siblingSearch.exchangeKeys()
    return sharesClaims(shell, from)
      ? await RELEASE.serve(shell, request)
      : { pending: undefined, hasFailed: true }
  })
}
