/**
 * Detection of lost blocks that had a single copy. A survey counts blocks through their copies, so it cannot
 * see them. Once the operator gives up a disk or a node with such blocks, a marker file makes `status` walk
 * all names and pins, until a walk finds them complete.
 */
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { counted } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { Safety } from '../api/node.ts'
import { asCairnError } from '../base/errors.ts'
import { readIfExists, writeAtomically } from '../base/files.ts'

const MARKER_FILE = 'possible-loss'
/** How long `status` waits for a walk, ms. After that it reports the previous result. */
export const WAIT_MS = 3_000
/** A walk is followed by a pause of this many times its duration. */
export const PAUSE_FACTOR = 9
const TITLES_SHOWN_MAX = 5

export interface LossCheckDeps {
  home: string
  roots(): Promise<{ title: string; root: CID }[]>
  /** The number of blocks below a root that no online node has. */
  countLost(root: CID): Promise<number>
}

export interface LossCheck {
  /** Call before blocks that may have no other copy are given up. Durable when it resolves. */
  mark(): Promise<void>
  /** Corrects the verdict of a survey. */
  apply(safety: Safety): Promise<Safety>
}

type Finding = Pick<Safety, 'verdict' | 'reason'> & { blocks: number }

const UNCHECKED = 'a disk or node with the only copy of its blocks was given up'

export function createLossCheck({ home, roots, countLost }: LossCheckDeps): LossCheck {
  const path = join(home, MARKER_FILE)
  let finding: Finding | undefined
  let walking: Promise<void> | undefined
  let resumeMs = 0
  let marks = 0

  const walk = async (): Promise<void> => {
    const before = marks
    const titles = new Set<string>()
    let blocks = 0
    for (const { title, root } of await roots()) {
      const lost = await countLost(root)
      if (lost > 0) titles.add(title)
      blocks += lost
    }
    if (marks !== before) return // something else was given up meanwhile
    finding = blocks === 0 ? undefined : { verdict: 'lost', reason: lostText([...titles]), blocks }
    if (blocks === 0) await rm(path, { force: true })
  }
  const refresh = async (): Promise<void> => {
    const startedMs = performance.now()
    await walk().catch((error: unknown) => {
      const reason = `${UNCHECKED}, and the names could not be checked: ${asCairnError(error).message}`
      finding = { verdict: 'at-risk', reason, blocks: 0 }
    })
    resumeMs = performance.now() + PAUSE_FACTOR * (performance.now() - startedMs)
    walking = undefined
  }
  const isMarked = async (): Promise<boolean> => (await readIfExists(path)) !== undefined
  return {
    async mark() {
      marks++
      finding = undefined
      resumeMs = 0
      await writeAtomically(path, '')
    },
    async apply(safety) {
      if (!(await isMarked())) return safety
      if (performance.now() >= resumeMs) walking ??= refresh()
      await Promise.race([walking, wait(WAIT_MS, undefined, { ref: false })])
      if (!(await isMarked())) return safety
      if (finding === undefined)
        return { ...safety, verdict: 'at-risk', reason: `${UNCHECKED}; checking all names and pins` }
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
    'Store the data again or remove it; cairn status NAME shows how much is missing'
  )
}
