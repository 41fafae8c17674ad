/**
 * Detection of blocks that have lost all their copies. A survey counts blocks through their copies, so it
 * cannot see them. Once the operator gives up only copies, N nodes are gone together, or a lease may have
 * expired, a marker file makes `status` walk the user's names and pins, until a walk finds them complete.
 */
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { counted } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { Safety } from '../api/node.ts'
import { asCairnError } from '../base/errors.ts'
import { readIfExists, writeAtomically } from '../base/files.ts'
import { serialQueue } from '../base/serial-queue.ts'

const MARKER_FILE = 'possible-loss'
/** How long `status` waits for a walk, ms. After that it reports the previous result. */
export const WAIT_MS = 3_000
/** A walk is followed by a pause of this many times its duration. */
export const PAUSE_FACTOR = 9
const TITLES_SHOWN_MAX = 5

export interface LossCheckDeps {
  home: string
  hasLeases: boolean
  roots(): Promise<{ title: string; root: CID }[]>
  /** The number of blocks below a root that no online node has. */
  countLost(root: CID): Promise<number>
}

export interface LossCheck {
  /** Call before blocks that may have no other copy are given up. Durable when it resolves. */
  mark(): Promise<void>
  /** Identifies the latest mark. Undefined if there is none, or if its walk found nothing missing. */
  latestLoss(): Promise<number | undefined>
  /** Corrects the verdict of a survey. */
  apply(safety: Safety): Promise<Safety>
}

type Finding = Pick<Safety, 'verdict' | 'reason' | 'lostRoots'> & { blocks: number }

const OUT_OF_CONTACT = 'a lease may have expired while your node was offline'
const COPIES_DROPPED = 'disks or nodes are gone that may have had all copies of a block'

export function createLossCheck({ home, hasLeases, roots, countLost }: LossCheckDeps): LossCheck {
  const path = join(home, MARKER_FILE)
  const cause = hasLeases ? OUT_OF_CONTACT : COPIES_DROPPED
  const serial = serialQueue()
  let finding: Finding | undefined
  let walking: Promise<void> | undefined
  let resumeMs = 0
  let marks = 0
  let hasFoundLoss = false
  /** Whether the marker file exists. Undefined until it is read. */
  let hasMarker: boolean | undefined

  const walk = async (): Promise<void> => {
    const before = marks
    const titles = new Set<string>()
    const counts = new Map<string, number>()
    for (const { title, root } of await roots()) {
      const lost = counts.get(`${root}`) ?? (await countLost(root))
      counts.set(`${root}`, lost)
      if (lost > 0) titles.add(title)
    }
    if (marks !== before) return // something else was given up meanwhile
    const blocks = [...counts.values()].reduce((sum, lost) => sum + lost, 0)
    const lostRoots = [...counts].flatMap(([root, lost]) => (lost > 0 ? [root] : []))
    const reason = hasLeases ? expiredText(titles.size) : lostText([...titles])
    finding = blocks === 0 ? undefined : { verdict: 'lost', reason, blocks, lostRoots }
    hasFoundLoss ||= blocks > 0
    if (blocks > 0) return
    hasMarker = false
    await serial(() => rm(path, { force: true }))
  }
  const refresh = async (): Promise<void> => {
    const startedMs = performance.now()
    await walk().catch((error: unknown) => {
      const reason = `${cause}, and the names could not be checked: ${asCairnError(error).message}`
      finding = { verdict: 'at-risk', reason, blocks: 0 }
    })
    resumeMs = performance.now() + PAUSE_FACTOR * (performance.now() - startedMs)
    walking = undefined
  }
  const isMarked = async (): Promise<boolean> => {
    const exists = hasMarker ?? (await readIfExists(path)) !== undefined
    hasMarker ??= exists
    return hasMarker
  }
  return {
    async mark() {
      marks++
      finding = undefined
      resumeMs = 0
      hasMarker = true
      await serial(() => writeAtomically(path, ''))
    },
    latestLoss: async () => (hasFoundLoss || (await isMarked()) ? marks : undefined),
    async apply(safety) {
      if (!(await isMarked())) return safety
      if (performance.now() >= resumeMs) walking ??= refresh()
      await Promise.race([walking, wait(WAIT_MS, undefined, { ref: false })])
      if (!(await isMarked())) return safety
      if (finding === undefined)
        return { ...safety, verdict: 'at-risk', reason: `${cause}; checking all names and pins` }
      const { blocks, ...verdict } = finding
      const [lost = 0, ...others] = safety.byCopies
      return { ...safety, ...verdict, blocks: safety.blocks + blocks, byCopies: [lost + blocks, ...others] }
    }
  }
}

function lostText(titles: readonly string[]): string {
  const more = titles.length - TITLES_SHOWN_MAX
  const shown = titles.slice(0, TITLES_SHOWN_MAX).join(', ')
  return (
    `no node has some blocks of ${shown}${more > 0 ? ` and ${counted(more, 'other')}` : ''}. ` +
    'Start any offline nodes. Otherwise store the data again or remove it; ' +
    'cairn status NAME shows how much is missing'
  )
}

/** The titles are usually encrypted, so only a client can show them. */
function expiredText(count: number): string {
  return (
    `no online node has some blocks of ${count} of your names and pins, which cairn ls marks: ` +
    `${OUT_OF_CONTACT}. Run cairn recover --yes, and then store the data again or remove it`
  )
}
