/** Limits of an incremental put. Beyond them a put is complete but slower, and prints a warning. */
import { counted, sized } from '@cairn/core'

const MIB = 1024 * 1024

const INCREMENTAL_LIMITS = {
  /** Entries of the name's previous tree: two million files, and their folders. */
  entries: 2_500_000,
  /** Files in the stat cache. Each takes 50 bytes on the heap. */
  files: 2_000_000,
  /** A file takes its path and 500 bytes on the disk. */
  statBytes: 1536 * MIB,
  /** Blocks in the tree cache, at 100 bytes of heap each. It holds the previous tree and the new one. */
  treeBlocks: 5_000_000,
  /** A small file takes about 180 bytes, or 280 if it is encrypted. */
  treeBytes: 1024 * MIB,
  /** Folders with caches, at one file of each kind. The least recently used file is evicted first. */
  folders: 32
}

export const PARENT_TOO_LARGE =
  'the previous version is too large to reuse all its fixed-size chunks, so some unchanged files may be ' +
  'stored again once. Their old copies are freed with that version.'

export type IncrementalLimits = Readonly<typeof INCREMENTAL_LIMITS>

/** The limits of one put, and those that it has exceeded. */
export interface LimitTracker {
  readonly max: IncrementalLimits
  readonly exceeded: Set<keyof IncrementalLimits>
}

export function trackLimits(overrides: Partial<IncrementalLimits> = {}): LimitTracker {
  return { max: { ...INCREMENTAL_LIMITS, ...overrides }, exceeded: new Set() }
}

/** One warning for the costliest size limit, because all have the same remedy, and one for an eviction. */
export function limitWarnings(limits: LimitTracker): string[] {
  const problem = sizeProblem(limits)
  const remedy = 'To speed it up, store subfolders under separate names, or use --exclude.'
  const warnings = problem === undefined ? [] : [`${problem}. This only makes the run slower. ${remedy}`]
  if (limits.exceeded.has('folders')) {
    warnings.push(
      `the cache holds at most ${counted(limits.max.folders, 'folder')}, so the oldest was dropped, and ` +
        'its next run reads every file. If you store that many regularly, combine them under fewer names.'
    )
  }
  return warnings
}

function sizeProblem({ max, exceeded }: LimitTracker): string | undefined {
  if (exceeded.has('entries')) {
    return (
      `the previous version has more than ${counted(max.entries, 'file')} and folders (blocks, if ` +
      'encrypted), so every file was read and every block claimed again'
    )
  }
  if (exceeded.has('files') || exceeded.has('statBytes')) {
    const limit = exceeded.has('files') ? counted(max.files, 'file') : sized(max.statBytes)
    return `the file cache is full at ${limit}, so further files are read in every run`
  }
  if (exceeded.has('treeBlocks') || exceeded.has('treeBytes')) {
    const limit = exceeded.has('treeBlocks') ? counted(max.treeBlocks, 'block') : sized(max.treeBytes)
    return `the structure cache is full at ${limit}, so the next run reads the rest from the nodes`
  }
  return undefined
}
