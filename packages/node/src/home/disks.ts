/** The node's side of its disks: the layout file in the data directory, and the operator's input. */
import { isAbsolute, join, resolve } from 'node:path'
import type { DiskStatus } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import { type Disks, type DisksOptions, LAYOUT_NAME, type Watchdog } from '@cairn/store'
import type { NodeDisks } from '../api/disks.ts'
import type { NodeOptions } from '../api/options.ts'
import { readIfExists, writeAtomically } from '../base/files.ts'
import type { Home } from './home.ts'

export async function layoutFile(
  home: Home
): Promise<Pick<DisksOptions, 'home' | 'node' | 'saved' | 'save'>> {
  const file = join(home.path, LAYOUT_NAME)
  const saved = (await readIfExists(file))?.toString()
  return { home: home.path, node: home.identity.id, saved, save: (text) => writeAtomically(file, text) }
}

/** Resolves relative paths against the working directory. */
export function diskSpecs({
  disks = [],
  indexDir
}: Pick<NodeOptions, 'disks' | 'indexDir'>): Pick<DisksOptions, 'disks' | 'indexDir'> {
  return {
    disks: disks.map(({ path, capacity }) => ({ path: resolve(path), capacity })),
    indexDir: typeof indexDir === 'string' ? resolve(indexDir) : indexDir
  }
}

/** Lists a hung data directory as a failed disk, even if it holds no blocks. */
function withHungHome(disks: DiskStatus[], path: string, hang: CairnError | undefined): DiskStatus[] {
  if (hang === undefined) return disks
  const listed = disks.find((disk) => disk.path === path)
  const sizes = listed ?? { blocks: 0, diskBytes: 0, capacity: 0, moving: false }
  const home: DiskStatus = { ...sizes, path, state: 'failed', problem: `${hang.message}: ${hang.hint}` }
  return [home, ...disks.filter((disk) => disk !== listed)]
}

/** @param watchdog that of the data directory `home` */
export function diskCommands(disks: Disks, home: string, watchdog: Watchdog): NodeDisks {
  return {
    list: () => withHungHome(disks.list(), home, watchdog.error),
    add: async ({ path, capacity }) => disks.add({ path: absolute(path), capacity }),
    drain: async (path, options) => disks.drain(absolute(path), options)
  }
}

/** A caller may be on another machine, where a relative path means something else. */
function absolute(path: string): string {
  if (isAbsolute(path) && !path.includes('\0')) return resolve(path)
  throw new CairnError('BAD_REQUEST', `${JSON.stringify(path)} is not an absolute path`, {
    hint: "give the folder's full path on the node's machine"
  })
}
