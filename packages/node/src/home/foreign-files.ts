/** The check of a new data directory for unrelated files. The CLI loads it without the rest of a node. */
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { CairnError } from '@cairn/core'

/** Entries allowed before the first start: files of the CLI, a token chosen by the operator, and logs. */
const BEFORE_START = new Set([
  ...['cairn.toml', 'token', 'access.json', 'node.json', 'network.json', 'members.json', 'running.json'],
  ...['cache', 'cluster', 'keys', 'store', 'log', 'lost+found', '.DS_Store']
])
const RUNTIME_FILES = /^lock|\.(log|pid|out|err)$/

/**
 * Refuses a directory with unrelated files, which a node would make private and fill with data.
 * @throws CairnError BAD_CONFIG
 */
export async function refuseOther(home: string): Promise<void> {
  const names = await readdir(home)
  if (names.includes('identity.key')) return
  const others = names.filter((name) => !BEFORE_START.has(name) && !RUNTIME_FILES.test(name))
  if (others.length === 0) return
  const shown = others.slice(0, 3).join(', ') + (others.length > 3 ? ', …' : '')
  throw new CairnError('BAD_CONFIG', `${home} is not a Cairn data directory, and is not empty: ${shown}`, {
    hint: `choose a new folder: ${join(home, 'cairn')}`
  })
}
