/** Node binary for an executable's target platform, at the version that the workspace pins. */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { binaryFor, packageFor, pinnedNode, pinnedVersion } from '../runtimes.mjs'

/** @param scratch download directory for a Node that is not installed; npm verifies the download */
export function nodeBinary(version: string, system: string, scratch: string): string {
  if (version === pinnedVersion(system) && existsSync(pinnedNode(system))) return pinnedNode(system)
  if (system.startsWith('darwin')) return process.execPath // npm lacks many releases for macOS
  mkdirSync(scratch, { recursive: true })
  const name = `${packageFor(system)}@${version}`
  const fetch = ['pack', name, '--silent', '--pack-destination', scratch]
  const tarball = execFileSync('npm', fetch, { cwd: scratch, shell: process.platform === 'win32' })
  execFileSync('tar', ['-xzf', join(scratch, tarball.toString().trim()), '-C', scratch])
  return join(scratch, 'package', binaryFor(system))
}
