/**
 * Puts batches to the vote, all that wait for a bucket together. Whoever loses a vote applies its batches to
 * what won: so they are made one after the other, whoever orders them, and also while two members do.
 */
import { randomInt } from 'node:crypto'
import { setTimeout as wait } from 'node:timers/promises'
import { type Block, getObject, keptAs, settle } from '@cairn/blocks'
import { CairnError, fromRefName } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { RefAsked, RefRecordView } from '../api/refs.ts'
import { cidSet } from '../base/cid-set.ts'
import { coalesce } from '../base/coalesce.ts'
import { blocksBelow } from '../names/trees.ts'
import type { Shell } from '../shell/shell.ts'
import type { Pending } from '../shell/subsystems.ts'
import { type Batch, madeBefore, NOTES, notesWith, type Outcome } from './batch.ts'
import type { BucketRef, BucketTrees } from './trees.ts'

/**
 * How often to look for the latest state. A majority has a second to tell it. Members that are busy, or were
 * just lost, take longer.
 */
const LOOKS_MAX = 5
/**
 * How long between two looks that several callers wait for, ms. Each look costs this node and a voter a
 * message. After a vote all whose changes it made ask at once, and wait with nothing else to do. A node that
 * has much to do begins the next look later by itself.
 */
const LOOK_APART_MS = 5
/** For how many names it is remembered what the last vote left, at some 2 KiB each. */
const LAST_MAX = 1_000
/** After how many lost votes a batch is given up. */
const TRIES_MAX = 20
/** How many tries may end because no majority can be reached. */
const OPEN_TRIES_MAX = 3
/**
 * After a lost vote, a random wait of up to this long for each that was lost, ms. Else the same members meet
 * again.
 */
const APART_MS = 20

export interface NewRoot {
  readonly root: CID
  readonly before: CID
  readonly nodes: readonly Block[]
  /** Blocks of files, with their bytes where they are stored nowhere yet. */
  readonly files?: readonly Pending[]
}

export interface Committer {
  /** What is acknowledged of the name now. Without a root, it was removed. @throws TOO_FEW_REPLICAS */
  look(name: string): Promise<RefRecordView | undefined>
  /** What is acknowledged of a name that must be there. @throws NOT_FOUND, TOO_FEW_REPLICAS */
  latest(name: string): Promise<BucketRef>
  /** What this node knows of the name, or else what a member says that carries it. @throws NOT_FOUND */
  known(name: string): Promise<BucketRef>
  /** Points the name to a new root. What that has beyond the one before is stored and claimed with it. */
  point(name: string, to: NewRoot, asked: Omit<RefAsked, 'root'>): Promise<RefRecordView>
  /** The outcome of each batch. @throws what `latest` does; then nothing, or all of it, may have been made */
  make(name: string, batches: readonly Batch[]): Promise<Outcome[]>
}

/** @param overBase is told of names whose bucket lies over a directory, after each change */
export function createCommitter(
  shell: Shell,
  contents: BucketTrees,
  overBase: (name: string) => void = () => {}
): Committer {
  const { refs, claimer } = shell
  /** What this node's last vote on each name left, so that the next one need not ask for it. */
  const last = new Map<string, BucketRef>()

  const latest = coalesce((name) => refs.get({ owner: claimer.id, name }, { latest: true }), LOOK_APART_MS)

  const votes: Committer = {
    async look(name) {
      for (let looks = 1; ; looks++) {
        try {
          return await latest(name)
        } catch (error) {
          if (!CairnError.is(error, 'TOO_FEW_REPLICAS') || looks >= LOOKS_MAX) throw error
        }
      }
    },
    latest: async (name) => thatIsThere(name, await votes.look(name)),
    known: async (name) => thatIsThere(name, await refs.get({ owner: claimer.id, name })),
    point: (name, { nodes, files = [], ...roots }, asked) => {
      const made = nodes.map((block) => ({ ...block, verified: true as const }))
      // What a client was told to be stored has all of its copies: here as where files are stored first.
      const ack = files.some(({ bytes }) => bytes !== undefined) ? ('all' as const) : undefined
      const added = { ...roots, blocks: [...made, ...files], ack }
      return refs.set(name, { ...asked, root: roots.root, settle: true }, claimer, { added })
    },
    async make(name, batches) {
      for (let tries = 1; ; tries++) {
        const known = last.get(name)
        last.delete(name)
        const ref = known ?? (await votes.latest(name))
        try {
          const { outcomes, after } = await tryOnce(ref, batches)
          if (after === undefined && known !== undefined) continue // it may be long past
          if (after !== undefined) last.set(name, after)
          if (last.size > LAST_MAX) last.delete(last.keys().next().value as string)
          return outcomes
        } catch (error) {
          // A vote whose end is not known may have been won: then the name's notes tell.
          const isOpen = CairnError.is(error, 'TOO_FEW_REPLICAS') && tries <= OPEN_TRIES_MAX
          if (!(isOpen || wasLost(error)) || tries >= TRIES_MAX) throw error
          await wait(randomInt(APART_MS * tries))
        }
      }
    }
  }

  /** @returns the name's new record, if the batches changed it */
  const tryOnce = async (
    ref: BucketRef,
    batches: readonly Batch[]
  ): Promise<{ outcomes: Outcome[]; after: BucketRef | undefined }> => {
    const { name, metadata, sequence: ifSequence } = ref
    const before = batches.map((batch) => madeBefore(metadata[NOTES], batch))
    const open = batches.filter((_, i) => before[i] === undefined)
    const opened = await contents.open(ref)
    const { root, getBlock } = opened
    const callers = open.flatMap((batch) => batch.callers)
    const { changes, refused } = await settle(callers, (key) => getObject(root, key, getBlock))
    let done = 0
    const made = open.map((batch) => {
      const outcome = refused.slice(done, done + batch.callers.length)
      done += batch.callers.length
      return { batch, outcome }
    })
    const outcomes = batches.map((batch, i) => {
      return before[i] ?? (made.find((one) => one.batch === batch)?.outcome as Outcome)
    })
    const changed = await contents.change(opened, changes)
    if (changed.root.equals(root)) return { outcomes, after: undefined }
    const to = {
      root: changed.root,
      before: ref.root,
      nodes: changed.blocks,
      files: await blocksOf(
        shell,
        changes.flatMap(({ object, bytes }) => (object ? { cid: keptAs(object.cid), bytes } : []))
      )
    }
    const after = await votes.point(name, to, {
      ifSequence,
      metadata: { ...metadata, [NOTES]: notesWith(metadata[NOTES], made) }
    })
    if (opened.isOverBase) overBase(name)
    return { outcomes, after: { ...after, root: changed.root } }
  }
  return votes
}

function thatIsThere(name: string, found: RefRecordView | undefined): BucketRef {
  if (found?.root !== undefined) return { ...found, root: found.root }
  throw new CairnError('NOT_FOUND', `there is no bucket ${JSON.stringify(fromRefName(name))}`, {
    hint: 'cairn ref ls lists the names there are'
  })
}

/** All blocks of these files. The bytes that come with one were checked. */
export async function blocksOf(
  shell: Shell,
  stored: readonly { cid: CID; bytes?: Uint8Array | undefined }[]
): Promise<Pending[]> {
  const found = cidSet({ apart: true })
  const files: Pending[] = []
  for (const { cid: root, bytes } of stored) {
    if (bytes !== undefined) {
      // What comes with its bytes is one block.
      if (!found.has(root)) files.push({ cid: root, bytes, verified: true })
      found.add(root)
      continue
    }
    for await (const cid of blocksBelow(shell, root, found)) {
      files.push({ cid })
      found.add(cid)
    }
  }
  return files
}

/** Another update was faster, or several that began together were in each other's way. */
function wasLost(error: unknown): boolean {
  return CairnError.is(error, 'REF_STALE') || CairnError.is(error, 'REF_CONFLICT')
}
