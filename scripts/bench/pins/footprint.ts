/**
 * The footprint of simulated nodes: everything in a data directory, by kind of file, and the collections in
 * the state of the core. A simulated LevelDB has no files, so its bytes are those of its keys and values.
 * It stores the hexadecimal keys of the archive as text, which doubles their size.
 */
import type { Core, HeldClaim } from '@cairn/core'
import { STATE } from '@cairn/node'
import { compile, type Program } from '../../../test/simulation/machine/bundle.ts'
import type { Inode } from '../../../test/simulation/machine/disk.ts'
import { DATA_DIRECTORY, type Host } from '../../../test/simulation/scenario/host.ts'
import type { Values } from './report.ts'

/** The globals that `observedProgram` adds to the process of a node. */
interface Probe {
  readonly observedCore: Core
  decodeIndexRow(row: Buffer): { block: unknown; claims: readonly Pick<HeldClaim, 'live'>[] }
}

const CONFIG_FILE = 'core/src/base/config.ts'
const SEGMENTS = 'segments'
const LOGS = 'write-ahead logs'
const STORE_INDEX = 'block index'
const ARCHIVE = 'archive'

/** The first match names a file. Any other is named after its top folder, or is one of the small files. */
const KINDS: readonly (readonly [RegExp, string])[] = [
  [/^store\/\d+\.car$/, SEGMENTS],
  [/^store\/index\//, STORE_INDEX],
  [/^refs\/archive\//, ARCHIVE],
  [/^refs\/gone\//, 'gone set'],
  [/^refs\/.*\.ref$/, 'names and claim groups'],
  [/^refs\/.*\.claimed$/, 'lists of claimed roots'],
  [/^(refs|uploads)\/.*\.journal$/, LOGS]
]

/**
 * The shipped program, with two of its values exposed. Two of its timers count no jump of the clocks, and are
 * therefore shortened: the grace period of unclaimed blocks, and the hourly pass that expires tombstones.
 */
export function observedProgram(): Promise<Program> {
  return compile([
    { file: CONFIG_FILE, find: 'collectGraceMs: 600_000', put: 'collectGraceMs: 2_000' },
    { file: CONFIG_FILE, find: 'collectedTellMs: 3_600_000', put: 'collectedTellMs: 10_000' },
    {
      file: 'node/src/names/refs.ts',
      find: 'const retire =',
      put: 'globalThis.observedCore = shell.core; const retire ='
    },
    {
      file: 'store/src/catalog/row.ts',
      find: 'export function decodeRow',
      put: 'globalThis.decodeIndexRow = decodeRow; export function decodeRow'
    }
  ])
}

/** For each measure, the highest value of any node. */
export function footprintOf(hosts: readonly Host[]): Values {
  const all = hosts.map(footprintOfNode)
  const titles = new Set(all.flatMap((one) => [...one.keys()]))
  return new Map(titles.values().map((title) => [title, Math.max(...all.map((one) => one.get(title) ?? 0))]))
}

/** The growth of each measure, divided by the number of pins or states that came and went meanwhile. */
export function growthOf(before: Values, after: Values, count: number): Values {
  const titles = new Set([...before.keys(), ...after.keys()])
  const growth = (title: string): number => (after.get(title) ?? 0) - (before.get(title) ?? 0)
  return new Map(titles.values().map((title) => [title, growth(title) / count]))
}

function footprintOfNode({ machine, log }: Host): Values {
  const globals = machine.processes.values().map((process) => process.globals)
  const probe = globals.find((one) => one !== undefined && 'observedCore' in one) as unknown as Probe
  const files = [...filesIn(machine.disk.lookup(DATA_DIRECTORY) as Inode, '')]
  const kinds = Map.groupBy(files, ([path]) => kindOf(path))
  const rowsOf = (kind: string) => (kinds.get(kind) ?? []).flatMap(([, { table }]) => table?.range({}) ?? [])
  const indexRows = rowsOf(STORE_INDEX).flatMap(([key, row]) =>
    key[0] === 'k' ? probe.decodeIndexRow(row) : []
  )
  const claims = indexRows.flatMap((row) => row.claims)
  const bytes = new Map([...kinds].map(([kind, all]) => [kind, sum(all.map(([, file]) => bytesOf(file)))]))
  // These two fill and empty in cycles.
  const steady = [...bytes].filter(([kind]) => kind !== SEGMENTS && kind !== LOGS)
  return new Map([
    ['refs in memory', probe.observedCore.refs.table.stored.size],
    ['entries in all collections of the core', countEntries(probe.observedCore)],
    ['refs in the archive', rowsOf(ARCHIVE).filter(([key]) => key.startsWith(STATE)).length],
    ['rows of the archive', rowsOf(ARCHIVE).length],
    ['blocks', indexRows.filter(({ block }) => block !== undefined).length],
    ['rows of deleted blocks', indexRows.filter(({ block }) => block === undefined).length],
    ['live claims', claims.filter(({ live }) => live).length],
    ['claim tombstones', claims.filter(({ live }) => !live).length],
    ['files', files.length],
    ...[...bytes.keys()].sort().map((kind) => [`${kind}, bytes`, bytes.get(kind) as number] as const),
    ['all but segments and write-ahead logs, bytes', sum(steady.map(([, size]) => size))],
    ['output of the node so far, bytes', sum(log.map(({ length }) => length))]
  ])
}

function* filesIn(folder: Inode, prefix: string): Generator<[path: string, file: Inode]> {
  for (const [name, inode] of folder.entries ?? []) {
    if (inode.entries === undefined) yield [prefix + name, inode]
    else yield* filesIn(inode, `${prefix}${name}/`)
  }
}

function kindOf(path: string): string {
  const [, known] = KINDS.find(([pattern]) => pattern.test(path)) ?? []
  const [top, ...below] = path.split('/')
  return known ?? (below.length === 0 ? 'small files at the top' : `other files in ${top}/`)
}

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0)

function bytesOf({ size, table }: Inode): number {
  return size + sum((table?.range({}) ?? []).map(([key, value]) => key.length + value.length))
}

/** The entries of all maps, sets and arrays that an object reaches, other than through a closure. */
function countEntries(root: object): number {
  const reached = new Set<unknown>([root])
  let entries = 0
  for (const value of reached) {
    const isCollection = value instanceof Map || value instanceof Set || Array.isArray(value)
    const children = isCollection ? [...value.values()] : Object.values(value as object)
    if (isCollection) entries += children.length
    for (const child of children)
      if (typeof child === 'object' && child !== null && !ArrayBuffer.isView(child)) reached.add(child)
  }
  return entries
}
