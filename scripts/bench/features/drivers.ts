/** The three sequences of operations: on files, on backups and on objects. Each compares what it reads. */
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import type { Tool } from '../backup-tools.ts'
import { run } from '../daemons.ts'
import type { Driver, Input } from './trial.ts'

const CLIENTS = 32
/** A backup caches no younger file, and would then not find the folder unchanged. */
const NOTE_AGE_MS = 2_000

export interface FileStore {
  /** Returns what `get` needs. */
  put(path: string): Promise<string>
  get(handle: string, target: string): Promise<unknown>
}

export interface ObjectStore {
  /** Returns what `get` and `remove` need. */
  put(key: string, bytes: Buffer): Promise<string>
  get(handle: string): Promise<Uint8Array>
  /** Returns the number of keys. */
  list?(prefix: string): Promise<number>
  remove?(handle: string): Promise<unknown>
}

/** @throws Error if the copy differs */
export async function compareWith({ path }: Input, copy: string): Promise<void> {
  await run('diff', ['--recursive', '--brief', path, copy])
}

export function fileDriver(store: FileStore): Driver {
  return async ({ input, folder, time }) => {
    const copy = join(folder, 'copy')
    const handle = await time('put', () => store.put(input.path))
    await time('get', () => store.get(handle, copy))
    await compareWith(input, copy)
  }
}

/** All systems share the input, so the change is made in a second folder of the backup. */
export function backupDriver(tool: Tool): Driver {
  return async ({ input, folder, time }) => {
    const [changing, target] = [join(folder, 'changing'), join(folder, 'restored')]
    const backUp = () => tool.backUp(input.name, [input.path, changing])
    await mkdir(changing)
    await writeFile(join(changing, 'note'), 'first')
    await wait(NOTE_AGE_MS)
    await time('first', backUp)
    if (input.files.size > 1) {
      await time('unchanged', backUp)
      await writeFile(join(changing, 'note'), 'second')
      await time('one change', backUp)
    }
    await time('restore', () => tool.restore(input.name, target))
    await compareWith(input, tool.restoredAt(target, input.folder, input.path))
  }
}

export function objectDriver({ put, get, list, remove }: ObjectStore): Driver {
  return async ({ input: { name, files }, time }) => {
    const handles = await time('put', () =>
      mapByClients([...files], ([key, bytes]) => put(name + key, bytes))
    )
    const copies = await time('get', () => mapByClients(handles, get))
    if (!files.values().every((bytes, i) => bytes.equals(copies[i] as Uint8Array)))
      throw new Error(`a value of ${name} came back with other content`)
    if (files.size === 1) return
    const listed = list && (await time('list', () => list(name)))
    if (listed !== undefined && listed !== files.size)
      throw new Error(`listed ${listed} of ${files.size} keys`)
    if (remove !== undefined) await time('delete', () => mapByClients(handles, remove))
  }
}

/** A closed loop: each client begins its next item when the previous one is done. */
async function mapByClients<T, R>(items: readonly T[], work: (item: T) => Promise<R>): Promise<R[]> {
  const results: R[] = []
  const queue = items.entries()
  const client = async (): Promise<void> => {
    for (const [i, item] of queue) results[i] = await work(item)
  }
  await Promise.all(Array.from({ length: CLIENTS }, client))
  return results
}
