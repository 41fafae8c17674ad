/** Node binary for an executable's target platform, at a version that the workspace pins. */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { pinnedNode, pinnedVersion } from '../runtimes.mjs'

/** The replacements of pinned versions for which npm has no Windows build. */
const ON_WINDOWS: Readonly<Record<string, string>> = { '26.15.1': '26.15.0' }

export function versionFor(major: number, system: string): string {
  const pinned = pinnedVersion(major)
  return system.startsWith('win32') ? (ON_WINDOWS[pinned] ?? pinned) : pinned
}

/** @param scratch download directory for a Node that is not installed; npm verifies the download */
export function nodeBinary(version: string, system: string, scratch: string): string {
  const major = Number.parseInt(version, 10)
  const installed = pinnedNode(major, system)
  if (version === pinnedVersion(major) && existsSync(installed)) return installed
  if (system.startsWith('darwin')) return process.execPath // there is no npm package for macOS
  mkdirSync(scratch, { recursive: true })
  const name = `node-${system.replace('win32', 'win')}@${version}`
  const fetch = ['pack', name, '--silent', '--pack-destination', scratch]
  const tarball = execFileSync('npm', fetch, { cwd: scratch, shell: process.platform === 'win32' })
  execFileSync('tar', ['-xzf', join(scratch, tarball.toString().trim()), '-C', scratch])
  return join(scratch, 'package', 'bin', system.startsWith('win32') ? 'node.exe' : 'node')
}
