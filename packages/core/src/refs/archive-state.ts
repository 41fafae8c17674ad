/** The work in progress between a node's ref table and its archive. */
import type { ScanResult } from './archive.ts'

export interface Scan<Context, Action> {
  /** `writtenThrough` when the scan began. It may miss any later write. */
  readonly sees: number
  resume(result: ScanResult, context: Context): Action[]
}

export interface ArchiveState<Context, Action> {
  /** The archivable refs that stay in memory although they could go. */
  readonly cacheMax: number
  readonly scans: Map<number, Scan<Context, Action>>
  /** The token of the latest `persist-ref` whose row is in the archive. All earlier ones are there too. */
  writtenThrough: number
  /** The refs that were loaded for some work, and since when. */
  readonly woken: Map<string, number>
  /** The pins in memory that were handed to the node for retirement, and when. */
  readonly retiring: Map<string, number>
  /** Whether the removed names are in memory, for a catch-up or a departure. */
  removedNames: { type: 'archived'; loadAtMs: number } | { type: 'loading' } | { type: 'loaded' }
  isLeaving: boolean
}

export function createArchiveState<Context, Action>(cacheMax: number): ArchiveState<Context, Action> {
  return {
    cacheMax,
    scans: new Map(),
    writtenThrough: 0,
    woken: new Map(),
    retiring: new Map(),
    removedNames: { type: 'archived', loadAtMs: 0 },
    isLeaving: false
  }
}
