/** `cairn ls` without an argument: the user's names and pins, each labelled as other commands accept it. */

import { leaseStatus, lostRootTest, withFileBytes } from '@cairn/backup'
import { parseStateTitle } from '@cairn/blocks'
import type { Client, Pin, Ref } from '@cairn/client'
import { putFacts } from '@cairn/client/internal'
import { CairnError, facetsOf, hasBucketHistory, internalRefKind, KEYS_BUCKET, lastEdit } from '@cairn/core'
import { duration, fitted, plural, safe, size } from '../output/format.ts'
import { keyIds } from '../session/keys.ts'
import type { Session } from '../session/session.ts'
import { lockedLines } from './ls-locked.ts'
import { isHidden } from './rm-locked.ts'

/** One row. With `--json`, a pin's has its other fields too. */
interface RootRow {
  kind: 'name' | 'pin'
  name: string | undefined
  owner?: string
  sequence?: number
  root: Pin['root']
  bytes: number | undefined
  replicas: number
  lifetimeMs: number
  createdMs: number | undefined
  /** Set if some of its blocks are known to be on no node. */
  lost?: true
  /** Set for an encrypted name or pin. */
  hiddenAs?: string | undefined
}

/** Buckets whose size is requested at once, and the wait for each, ms. A first count may take longer. */
const SIZES_AT_ONCE = 16
const SIZE_MS = 3_000

export async function listRoots(session: Session): Promise<void> {
  const { out, signal } = session
  const client = await session.client()
  const rootRows: RootRow[] = []
  const status = await (out.json ? leaseStatus(client) : client.status())
  const isLost = status?.verdict === 'lost' ? await lostRootTest(client, signal, status) : undefined
  const report = async (row: RootRow): Promise<void> => {
    if (await isLost?.(row.root)) row.lost = true
    // JSON lines are streamed, unless their size must be decrypted. A table needs all rows for its widths.
    if (out.json && !isEncrypted(row)) out.result(row, () => '')
    else rootRows.push(row)
  }
  const owners = await client.refs.owners(signal)
  const { open, owner: shared } = (await client.node()).network
  const refs = (await namesOf(session, open)).filter(
    ({ root, name }) => root !== undefined && internalRefKind(name) !== 'trash'
  )
  const isResolved = resolvesByName(refs, owners, open)
  const sizes = await bucketSizes(
    client,
    refs.filter((ref) => (shared ? ref.owner === shared : owners.includes(ref.owner) && isResolved(ref))),
    signal
  )
  for (const ref of refs) {
    const { root, replicas, lifetimeMs, owner, sequence, hiddenAs } = ref
    if (root === undefined) continue
    const putInfo = putFacts(ref)
    const name = isResolved(ref) ? ref.name : `${owner}/${ref.name}`
    const details = {
      root,
      bytes: putInfo?.bytes ?? sizes.get(ref),
      replicas,
      lifetimeMs,
      createdMs: putInfo?.putMs ?? (lastEdit(ref).timeMs || undefined)
    }
    await report({ owner, sequence, kind: 'name', name, ...details, hiddenAs })
  }
  for await (const pin of client.pins.list({ signal })) await report({ ...pin, kind: 'pin', name: pin.name })
  const isLocked = (row: RootRow): boolean => shared !== undefined && !out.json && isHidden(row)
  const readable = rootRows.filter((row) => !isLocked(row))
  const shown = await withPlainSizes(session, out.json ? readable : withoutStates(readable))
  if (out.json) {
    for (const row of shown) out.result(row, () => '')
    return
  }
  const locked = await lockedLines(client, rootRows.filter(isLocked), signal)
  const table = shown.length === 0 && locked.length > 0 ? [] : [rootsText(shown, out.columns)]
  out.result({}, () => [...table, ...locked].join('\n'))
  if (locked.length > 0) out.info(`This machine lacks their key. If they are yours: cairn key recover`)
  if (shown.length < readable.length)
    out.info(`Not shown: ${plural(readable.length - shown.length, 'backup state')}. See cairn backup ls.`)
  if (rootRows.length === 0) out.info('Nothing is stored yet. Add data: cairn put PATH')
  else if (rootRows.some(({ lost }) => lost)) out.warn('some of your data is lost. See cairn status.')
  else if (status?.verdict !== 'healthy') {
    out.info('COPIES is the target; some copies are missing now. See cairn status.')
  }
}

/** In an open network only this data directory knows which signing keys are the user's. */
async function namesOf({ home, signal, ...session }: Session, isOpen: boolean): Promise<Ref[]> {
  const { refs } = await session.client()
  let names = await refs.list({ trusted: true, signal })
  for (const owner of isOpen ? await keyIds(home) : [])
    if (!names.some((ref) => ref.owner === owner)) names = names.concat(await refs.list({ owner, signal }))
  return names
}

const isEncrypted = ({ hiddenAs }: RootRow): boolean => hiddenAs !== undefined

/** Gives encrypted content the size of its files, as `backup ls` does. Those rows are moved to the end. */
async function withPlainSizes(session: Session, rows: readonly RootRow[]): Promise<RootRow[]> {
  const encrypted = rows.filter(isEncrypted)
  if (encrypted.length === 0) return [...rows]
  const sized = await withFileBytes(session, encrypted).catch((error: unknown) => {
    if (session.signal.aborted || !CairnError.is(error)) throw error
    session.out.warn(`encrypted content is listed with its stored size: ${safe(error.message)}`)
    return encrypted
  })
  return [...rows.filter((row) => !isEncrypted(row)), ...sized]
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

/** The size of the current objects of each name that was written by key, where a node can tell it soon. */
async function bucketSizes(
  client: Client,
  refs: readonly Ref[],
  signal: AbortSignal
): Promise<Map<Ref, number>> {
  const isBucket = (ref: Ref) => hasBucketHistory(facetsOf(ref.metadata))
  const waiting = refs.filter(
    (ref) => isBucket(ref) && putFacts(ref) === undefined && ref.name !== KEYS_BUCKET
  )
  const sizes = new Map<Ref, number>()
  const measure = async (): Promise<void> => {
    for (let ref = waiting.pop(); ref !== undefined; ref = waiting.pop()) {
      const timeout = AbortSignal.timeout(SIZE_MS)
      try {
        sizes.set(
          ref,
          (await client.bucket(ref.name).usage({ signal: AbortSignal.any([signal, timeout]) })).bytes
        )
      } catch (error) {
        // The list must work without a quorum, and without the bucket's key.
        if (signal.aborted || !(timeout.aborted || CairnError.is(error))) throw error
        if (timeout.aborted) return
      }
    }
  }
  await Promise.all(Array.from({ length: SIZES_AT_ONCE }, measure))
  return sizes
}

/** Returns a test for whether the bare name, without an owner, resolves to a given ref. */
function resolvesByName(
  refs: readonly Ref[],
  owners: readonly string[],
  isOpen: boolean
): (ref: Ref) => boolean {
  const byName = Map.groupBy(refs, ({ name }) => name)
  return ({ owner, name }) => {
    const all = (byName.get(name) ?? []).map((ref) => ref.owner)
    const first = owners.find((one) => all.some((other) => other === one))
    return first === undefined ? !isOpen && all.length === 1 : first === owner
  }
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
