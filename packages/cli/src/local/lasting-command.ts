/** The command line of this CLI for files that outlast it: service units and desktop entries. */
import { copyFile, mkdir, rename } from 'node:fs/promises'
import { dirname } from 'node:path'
import { CairnError } from '@cairn/core'
import { cacheFolder } from './caches.ts'
import { ownCommand } from './own-command.ts'
import { stableNode } from './stable-node.ts'

const nodeFor = (home: string) => stableNode(ownCommand().command, { home, cache: cacheFolder() })

/** It works once `copyRuntime` has run. Its last two words are `--home` and the data directory. */
export function lastingCommand(home: string, args: readonly string[]): string[] {
  return [nodeFor(home).path, ...ownCommand().args, ...args, '--home', home]
}

/** Copies Node to the data directory, if it runs from a cache that may be cleaned. */
export async function copyRuntime(home: string): Promise<void> {
  const { path, copyFrom } = nodeFor(home)
  if (copyFrom === undefined) return
  await mkdir(dirname(path), { recursive: true })
  await copyFile(copyFrom, `${path}.new`) // a running executable cannot be overwritten
  await rename(`${path}.new`, path)
}

/** @throws CairnError BAD_REQUEST */
export function refuseTemporaryCopy(what: string, hint: string): void {
  if (process.argv[1]?.includes('_npx') !== true) return
  throw new CairnError('BAD_REQUEST', `cannot install ${what} from the temporary copy that npx made`, {
    hint
  })
}
