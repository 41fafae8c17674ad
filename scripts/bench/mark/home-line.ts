/** Extrapolation of a mark's measured traffic to large backups on a home line. */
import { duration, figure, row } from './report.ts'
import { periodMs } from './schedule.ts'

const PERSON_BYTES = 500e9
/** The states that a backup keeps by default. */
const STATES = 30
const REPLICAS = 3
const LINE_BYTES_PER_MS = 20e6 / 8 / 1_000
const ROUND_TRIP_MS = 40
/** `READS_AT_ONCE` of the tree walk, which waits for all of them before it reads more. */
const READS_PER_ROUND_TRIP = 16
const DAY_MS = 86_400_000

export interface Traffic {
  /** Of all packets, in both directions. */
  readonly bytes: number
  readonly fetchedBytes: number
  readonly fetchedBlocks: number
}

export interface Measured {
  /** The marks without backups, of one state, and of two. */
  readonly none: Traffic
  readonly first: Traffic
  readonly both: Traffic
  /** Of the first state of all backups together. */
  readonly blocks: number
  readonly friends: number
  readonly blocksPerByte: number
}

/** Every node marks, so each sends about as many bytes for the others' marks as it receives for its own. */
export function reportHomeLine({ none, first, both, blocks, friends, blocksPerByte }: Measured): void {
  if (both.bytes <= first.bytes || both.fetchedBlocks <= first.fetchedBlocks) {
    row('not extrapolated', 'two states cost less than one, so other traffic was counted')
    return
  }
  const scale = (friends * PERSON_BYTES * blocksPerByte) / blocks
  // A second state adds too few packets to tell them from gossip, so its fetched bytes are scaled instead.
  const overhead = (first.bytes - none.bytes) / (first.fetchedBytes - none.fetchedBytes)
  const remoteShare = 1 - REPLICAS / friends
  row('blocks per GB of encrypted photos', Math.round(blocksPerByte * 1e9))
  for (const states of [1, STATES]) {
    const total = (field: keyof Traffic): number =>
      scale * (first[field] - none[field] + (states - 1) * (both[field] - first[field]))
    const bytes = overhead * total('fetchedBytes')
    const lineMs = bytes / LINE_BYTES_PER_MS
    const markMs = lineMs + (total('fetchedBlocks') / remoteShare / READS_PER_ROUND_TRIP) * ROUND_TRIP_MS
    const traffic = (marks: number): string =>
      `${figure((marks * bytes) / 1e9)} GB a day, ${figure((100 * marks * lineMs) / DAY_MS)} % of the line`
    const mostMarks = DAY_MS / periodMs(markMs)
    row(`extrapolated to 500 GB a person in ${states} state(s): one mark`, `${figure(bytes / 1e6)} MB`)
    row('  its duration at 20 Mbit/s and 40 ms, without CPU time', duration(markMs))
    row('  one mark a day', traffic(1))
    row(`  the most that the schedule allows, ${figure(mostMarks)} a day`, traffic(mostMarks))
  }
}
