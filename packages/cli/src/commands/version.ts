/** `cairn version` and `cairn --version`: the versions of Cairn and Node. */
import { readFileSync } from 'node:fs'
import type { Command } from 'commander'
import { act, type Program } from '../session/session.ts'

const platform = `${process.platform}-${process.arch}`

export function addVersion(root: Command, program: Program): void {
  const version = readVersion()
  const line = `cairn ${version} (node ${process.versions.node}, ${platform})`
  root.version(line, '-V, --version', 'print the version')
  root
    .command('version')
    .summary('print the version')
    .action(
      act(program, async ({ out }) => {
        out.result({ version, node: process.versions.node, platform }, () => line)
      })
    )
}

function readVersion(): string {
  // The relative path is the same from src and dist.
  return JSON.parse(readFileSync(new URL('../../package.json', import.meta.url), 'utf8')).version
}
