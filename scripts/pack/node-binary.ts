/** Node binary for an executable's target platform, at a version that the workspace pins. */
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { pinnedNode, pinnedVersion } from '../runtimes.mjs'

/** @param scratch download directory for a Node that is not installed; npm verifies the download */
export function nodeBinary(major: number, system: string, scratch: string): string {
  const installed = pinnedNode(major, system)
  if (existsSync(installed)) return installed
  if (system.startsWith('darwin')) return process.execPath // there is no npm package for macOS
  mkdirSync(scratch, { recursive: true })
  const name = `node-${system.replace('win32', 'win')}@${pinnedVersion(major)}`
  const fetch = ['pack', name, '--silent', '--pack-destination', scratch]
  const tarball = execFileSync('npm', fetch, { cwd: scratch, shell: process.platform === 'win32' })
  execFileSync('tar', ['-xzf', join(scratch, tarball.toString().trim()), '-C', scratch])
  return join(scratch, 'package', 'bin', system.startsWith('win32') ? 'node.exe' : 'node')
}
