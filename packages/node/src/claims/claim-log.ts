/**
 * The roots that this node has claimed, one file of the claim journal per name. While collection is behind,
 * the oldest roots move to backlog files, so that no file outgrows the memory.
 */
import { randomUUID } from 'node:crypto'
import { join } from 'node:path'
import { LOGGED_ROOTS_MAX, type LoggedRoot } from '@cairn/core'
import { CID } from 'multiformats/cid'
import * as z from 'zod'
import { openClaimJournal, type RowFormat } from '../home/claim-journal.ts'
import { parseCid } from './trees.ts'

const FILE = /^([0-9a-f]{64})\.claimed$/

const logFile = z.object({
  claimed: z.array(z.object({ root: z.string(), sequence: z.int(), replicas: z.int() }))
})

/** Lines of JSON. An unreadable one counts as empty: its trees are claimed again if they are needed. */
const ROOT_ROWS: RowFormat<LoggedRoot> = {
  encode(rows) {
    const claimed = rows.map((one) => ({ ...one, root: `${CID.decode(one.root)}` }))
    return Buffer.from(`\n${JSON.stringify({ claimed })}`)
  },
  decode: (bytes) => bytes.toString().split('\n').filter(Boolean).map(parseLine)
}

/** Calls for one name must be serialized. A change is durable once it resolves. */
export interface ClaimLog {
  of(id: string): Promise<readonly LoggedRoot[]>
  /** Replaces the name's log. */
  persist(id: string, logged: readonly LoggedRoot[]): Promise<void>
  add(id: string, logged: readonly LoggedRoot[]): Promise<void>
  /** Passes the roots of each backlog file to `release`, and then deletes the file. Needs no serializing. */
  drain(id: string, release: (logged: readonly LoggedRoot[]) => Promise<void>): Promise<void>
  /** Names with a log from an earlier run. */
  names(): Promise<string[]>
}

export function openClaimLog(home: string): ClaimLog {
  const journal = openClaimJournal(join(home, 'refs'), ROOT_ROWS)
  const backlog = openClaimJournal(join(home, 'claim-backlog'), ROOT_ROWS)
  const fileOf = (id: string) => `${id}.claimed`
  /** The number of roots appended to a name's file since it was last written whole. */
  const appended = new Map<string, number>()
  /** Names that have a log file. Most have none, so this saves each update a file lookup. */
  let files: Promise<Set<string>> | undefined
  const written = (): Promise<Set<string>> => {
    files ??= journal.files().then((names) => new Set(names.flatMap((name) => FILE.exec(name)?.[1] ?? [])))
    return files
  }
  const all = async (id: string): Promise<LoggedRoot[]> => {
    const onDisk = (await written()).has(id) ? await journal.read(fileOf(id)) : []
    return [...onDisk].flat()
  }
  const persist = async (id: string, logged: readonly LoggedRoot[]): Promise<void> => {
    const known = await written()
    let rest = logged
    for (; rest.length > LOGGED_ROOTS_MAX; rest = rest.slice(LOGGED_ROOTS_MAX))
      await backlog.replace(`${id}.${randomUUID()}`, rest.slice(0, LOGGED_ROOTS_MAX))
    if (rest.length > 0) {
      known.add(id)
      await journal.replace(fileOf(id), rest)
    } else if (known.delete(id)) await journal.remove(fileOf(id))
    appended.delete(id)
  }
  return {
    of: all,
    persist,
    async add(id, logged) {
      if (logged.length === 0) return
      const count = (appended.get(id) ?? 0) + logged.length
      if (!(await written()).has(id) || count > LOGGED_ROOTS_MAX)
        return await persist(id, [...(await all(id)), ...logged])
      await journal.append(fileOf(id), logged)
      appended.set(id, count)
    },
    async drain(id, release) {
      for (const name of (await backlog.files()).filter((one) => one.startsWith(id))) {
        await release([...(await backlog.read(name))].flat())
        await backlog.remove(name)
      }
    },
    names: async () => [...(await written())]
  }
}

function parseLine(line: string): LoggedRoot[] {
  try {
    return logFile.parse(JSON.parse(line)).claimed.flatMap((one) => {
      const root = parseCid(one.root)
      return root === undefined ? [] : { ...one, root }
    })
  } catch {
    return []
  }
}
