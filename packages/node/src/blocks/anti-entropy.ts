/**
 * Store queries for anti-entropy: the keys of slots, and the presence of a peer's keys. All slots of a
 * request are read in one pass over the index, because reading them one by one dominated repair.
 */
import { type BlockKey, type CoreAction, claimsDigest, isUnclaimed, type SlotQuery } from '@cairn/core'
import type { BlockHead } from '@cairn/store'
import { attempt } from '../base/errors.ts'
import type { Shell } from '../shell/shell.ts'

type AntiEntropyDeps = Pick<Shell, 'crypto' | 'store' | 'dispatch' | 'log'>

type ListSlots = CoreAction & { type: 'list-slots' }
type LookupAction = CoreAction & { type: 'look-up' }

export async function listSlots(shell: AntiEntropyDeps, action: ListSlots): Promise<void> {
  const { token, limit } = action
  const slots: readonly SlotQuery[] = action.slots
  const lists = await attempt(shell, 'cannot list the blocks on this disk', async () => {
    const first = slots.flatMap(({ slot, after, keys, ranges }) => (after || keys || ranges ? [] : [slot]))
    const [lists, selected] = [await shell.store.lists(first, limit), await selectedHeads(shell, slots)]
    const ranged = await rangeHeads(shell, slots, limit)
    const listed: ReturnType<typeof entriesOf>[] = []
    for (const [i, { slot, after, keys }] of slots.entries()) {
      const heads =
        ranged[i] ??
        keys?.flatMap((key) => selected.get(key) ?? []) ??
        (after === undefined ? lists.get(slot) : await shell.store.list(slot, { after, limit }))
      listed.push(entriesOf(shell, heads ?? []))
    }
    return listed
  })
  // An empty page after a failure would tell the peer that we have what it offered, and a leaving node would
  // exit.
  shell.dispatch(lists === undefined ? { type: 'list-failed', token } : { type: 'listed', token, lists })
}

/** The heads of the keys that the queries name. As in a listing, blocks held only for mirrors are omitted. */
async function selectedHeads({ store }: AntiEntropyDeps, slots: readonly SlotQuery[]) {
  const selected = new Map<BlockKey, BlockHead>()
  const keys = slots.flatMap((query) => query.keys ?? [])
  for (const head of keys.length === 0 ? [] : await store.heads(keys)) {
    if (head !== undefined && (head.claims.length > 0 || !head.mirrored)) selected.set(head.key, head)
  }
  return selected
}

/** For each query with ranges, its first `limit` heads in key order. */
async function rangeHeads({ store }: AntiEntropyDeps, slots: readonly SlotQuery[], limit: number) {
  const all = slots.flatMap(({ ranges }) => ranges ?? [])
  const lists = all.length === 0 ? [] : await store.listRanges(all, limit)
  return slots.map(({ ranges }) => {
    const heads = ranges && lists.splice(0, ranges.length).flat()
    return heads?.sort((a, b) => (a.key < b.key ? -1 : 1)).slice(0, limit)
  })
}

function entriesOf({ crypto }: AntiEntropyDeps, heads: readonly BlockHead[]) {
  return heads.map(({ key, size, replicas, claims }) => {
    // N = 0 marks an unclaimed block, which has no placement.
    return {
      key,
      size,
      replicas: isUnclaimed(claims) ? 0 : replicas,
      claims: claimsDigest(claims, crypto.sha256)
    }
  })
}

export async function lookUp(shell: AntiEntropyDeps, { token, keys }: LookupAction): Promise<void> {
  const found = new Map<BlockKey, { claims: string; held: boolean; hasLiveClaim: boolean }>()
  // An unknown block counts as absent. A block that is fetched without need costs one transfer.
  const heads = await attempt(shell, 'cannot look up blocks', () => shell.store.knownHeads(keys))
  for (const head of heads ?? []) {
    if (head === undefined) continue
    const { key, claims, held } = head
    found.set(key, {
      claims: claimsDigest(claims, shell.crypto.sha256),
      held,
      hasLiveClaim: claims.some(({ live }) => live)
    })
  }
  shell.dispatch({ type: 'lookup-result', token, found })
}
