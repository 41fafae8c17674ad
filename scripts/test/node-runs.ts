/** The versions of Node in a test run: the one that users get, and those that repeat every quick test. */
import { pinnedNode, pinnedVersion, SUPPORTED } from '../runtimes.mjs'
import { choose } from './choose.ts'
import type { TestFile } from './find.ts'

export interface NodeRun {
  /** The Node binary. */
  node: string
  /** Follows the name of each file in the report. */
  suffix: string
  files: TestFile[]
}

/** The major versions that repeat the quick tests. */
export const REPEATS = { none: [], oldest: SUPPORTED.slice(0, 1), every: SUPPORTED }

export function quickRunsOn(majors: readonly number[], files: readonly TestFile[]): NodeRun[] {
  return majors.map((major) => ({
    node: pinnedNode(major),
    suffix: ` on Node ${pinnedVersion(major)}`,
    files: choose(files, 'quick')
  }))
}

/** The first line of the report. */
export function versionsLine(version: string, repeats: readonly number[]): string {
  const again = repeats.map(pinnedVersion).join(', ')
  return `testing on Node ${version}${again === '' ? '' : `; the quick tests run on ${again}`}`
}
