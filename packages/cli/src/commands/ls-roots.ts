/** `cairn ls` without an argument: the user's names and pins, each labelled as other commands accept it. */

import { createContent, type RootRow } from '@cairn/backup'
import { parseStateTitle } from '@cairn/blocks'
import { KEYS_BUCKET } from '@cairn/core'
import { duration, fitted, plural, safe, size } from '../output/format.ts'
import { TABLE_ROWS_MAX } from '../output/output.ts'
import type { Session } from '../session/session.ts'
import { lockedLines } from './ls-locked.ts'
import { isHidden } from './rm-locked.ts'

export async function listRoots(session: Session): Promise<void> {
  const { out, signal } = session
  const { verdict, hasSharedOwner, rows, withPlainSizes } = await createContent(session).list({
    isSurveyed: !out.json
  })
  if (out.json) return await printLines(out, rows, withPlainSizes)
  const { rootRows, hasMorePins } = await firstRows(rows)
  const isLocked = (row: RootRow): boolean => hasSharedOwner && isHidden(row)
  const readable = rootRows.filter((row) => !isLocked(row))
  const shown = await withPlainSizes(withoutStates(readable))
  const locked = await lockedLines(await session.client(), rootRows.filter(isLocked), signal)
  const table = shown.length === 0 && locked.length > 0 ? [] : [rootsText(shown, out.columns)]
  out.result({}, () => [...table, ...locked].join('\n'))
  if (locked.length > 0) out.info(`This machine lacks their key. If they are yours: cairn key recover`)
  if (shown.length < readable.length)
    out.info(`Not shown: ${plural(readable.length - shown.length, 'backup state')}. See cairn backup ls.`)
  if (hasMorePins) out.warn(`only ${plural(TABLE_ROWS_MAX, 'pin')} were read. To list all: cairn pin ls`)
  if (rootRows.length === 0) out.info('Nothing is stored yet. Add data: cairn put PATH')
  else if (rootRows.some(({ lost }) => lost)) out.warn('some of your data is lost. See cairn status.')
  else if (verdict !== 'healthy') {
    out.info('COPIES is the target; some copies are missing now. See cairn status.')
  }
}

/** Rows whose size must be decrypted wait for a batch, and so come later than the others. */
async function printLines(
  out: Session['out'],
  rows: AsyncIterable<RootRow>,
  withPlainSizes: (rows: readonly RootRow[]) => Promise<RootRow[]>
): Promise<void> {
  const encrypted: RootRow[] = []
  const printEncrypted = async () => {
    for (const row of await withPlainSizes(encrypted.splice(0))) out.result(row, () => '')
  }
  for await (const row of rows) {
    if (row.hiddenAs === undefined) out.result(row, () => '')
    else if (encrypted.push(row) === TABLE_ROWS_MAX) await printEncrypted()
  }
  await printEncrypted()
}

/** All names, and as many pins as fit one table. @param rows the names come first */
async function firstRows(
  rows: AsyncIterable<RootRow>
): Promise<{ rootRows: RootRow[]; hasMorePins: boolean }> {
  const rootRows: RootRow[] = []
  let pins = 0
  for await (const row of rows) {
    if (row.kind === 'pin' && ++pins > TABLE_ROWS_MAX) return { rootRows, hasMorePins: true }
    rootRows.push(row)
  }
  return { rootRows, hasMorePins: false }
}

/** One row per backup: its name or, if that was removed, its newest state. */
function withoutStates(rows: readonly RootRow[]): RootRow[] {
  const listed = new Set(rows.filter(({ kind }) => kind === 'name').map(({ name }) => name))
  const newestFirst = rows.toSorted(
    (a, b) => (parseStateTitle(b.name)?.atMs ?? 0) - (parseStateTitle(a.name)?.atMs ?? 0)
  )
  return newestFirst.filter(({ kind, name }) => {
    const backup = kind === 'pin' ? parseStateTitle(name)?.name : undefined
    return backup === undefined || (!listed.has(backup) && listed.add(backup))
  })
}

const isSame = ({ root }: RootRow, _: number, [first]: readonly RootRow[]): boolean =>
  `${root}` === `${first?.root}`

export function rootsText(rootRows: readonly RootRow[], terminalWidth: number | undefined): string {
  const sorted = rootRows
    .filter(({ name }) => name !== KEYS_BUCKET)
    .sort((a, b) => (a.name ?? '').localeCompare(b.name ?? ''))
  const called = Map.groupBy(sorted, ({ name = '' }) => name.replace(/\/$/, ''))
  const isNamed = !called.has('') && [...called.values()].every((all) => all.every(isSame))
  const rows = sorted.map(({ name, root, bytes, replicas, lifetimeMs, createdMs, lost }) => [
    safe(name ?? '-'),
    lost ? 'LOST' : bytes === undefined ? '-' : size(bytes),
    String(replicas),
    createdMs === undefined ? '-' : `${duration(Math.max(0, Date.now() - createdMs))} ago`,
    lifetimeMs === 0 ? '-' : duration(lifetimeMs),
    `${root}`
  ])
  const columns = ['NAME', '>SIZE', '>COPIES', '>SINCE', '>KEPT FOR', 'CID']
  // If a name is missing or ambiguous, the CID stays however narrow the terminal is.
  return fitted(columns, rows, {
    room: terminalWidth,
    spare: isNamed ? ['CID', '>COPIES'] : ['>COPIES', '>SINCE']
  })
}
