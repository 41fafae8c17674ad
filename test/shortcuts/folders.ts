/** Folders on simulated machines, for tests of the stat cache. */
import { posix } from 'node:path'
import { fileCallsOf } from '../simulation/machine/file-calls.ts'
import type { Host } from '../simulation/scenario/host.ts'
import { MINUTE, type Simulation } from '../simulation/scenario/simulate.ts'
import type { Files } from '../support/edits.ts'
import { changesBetween } from './changes.ts'

/** Unlike `host.writeFiles`, it leaves the inodes and times of unchanged files alone. */
export function editFolder(host: Host, folder: string, files: Files): void {
  const calls = fileCallsOf(host)
  for (const [path, bytes] of changesBetween(host.readFiles(folder), files)) {
    calls.mkdir(posix.dirname(`${folder}/${path}`), { recursive: true })
    if (bytes === undefined) calls.rm(`${folder}/${path}`, {})
    else calls.writeFile(`${folder}/${path}`, bytes, { flush: true })
  }
}

/** Makes all files old enough for the stat cache. */
export function settleFiles(sim: Simulation): void {
  sim.jump(2 * MINUTE)
}

/** The first line of a `put` or `backup` with `--json`. */
export interface PutReport {
  cid: string
  digests?: string
  size: number
  replicas: number
  wanted: number
  unchanged: { files: number }
}

export async function runPut(host: Host, line: string): Promise<PutReport> {
  const { stdout } = await host.cairn(`${line} --json`, { exit: [0, 6] })
  return JSON.parse(stdout.split('\n')[0]!)
}
