/**
 * The rule for the files on a user's disk, of which the network may have no copy. Only a restore changes one:
 * it replaces a file by the state's version, and deletes one that the state covers and lacks, if its dry run
 * has listed it. All paths are absolute.
 */
import type { Files } from '../scenario/host.ts'
import { Violation } from './violation.ts'

/** What one command may do. */
export interface Permission {
  /** The versions that it may put in the place of existing files. */
  readonly replacements: Files
  /** Whether it may continue or complete the partial downloads of a failed restore. */
  readonly mayResume: boolean
  /** The reason why it must not delete a file, if there is one. */
  objectionTo(path: string): string | undefined
}

export const READ_ONLY: Permission = {
  replacements: {},
  mayResume: false,
  objectionTo: () => 'it may delete nothing'
}

const PARTIAL_DOWNLOAD = /\/\.cairn-[0-9a-f]{32}\.part$/

export function checkUserFiles(command: string, before: Files, after: Files, permission: Permission): void {
  for (const [path, bytes] of Object.entries(before)) {
    if (permission.mayResume && PARTIAL_DOWNLOAD.test(path)) continue
    const now = after[path]
    if (now === undefined) {
      const objection = permission.objectionTo(path)
      if (objection === undefined) continue
      throw new Violation(
        "the user's files stay",
        `cairn ${command} has deleted ${path}, although ${objection}`
      )
    }
    if (!now.equals(bytes) && !permission.replacements[path]?.equals(now))
      throw new Violation("the user's files stay", `cairn ${command} has overwritten ${path}`)
  }
}
