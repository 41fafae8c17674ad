/**
 * The grammar of `[OWNER/]NAME[@SEQUENCE][/PATH]`. A name may itself contain `/` and `@`, so a text can have
 * several readings. The longest name that exists wins. A write takes the whole text as its name, which is the
 * longest reading, so a read of that text finds what was written, whichever name came first.
 */
import { CairnError, toRefName } from '@cairn/core'
import { CID } from 'multiformats/cid'
import { splitOwner } from './owners.ts'
import { currentRef, removedIfExpired } from './read-before-update.ts'
import type { RefOptions, RefState, Refs, Resolved } from './ref-types.ts'

/** Maximum slash-separated segments of a name that a path follows. Each costs a lookup. */
const NAME_SEGMENTS_MAX = 8
/** Matches text that looks like a CID, valid or not. */
const CID_LIKE = /^(b[a-z2-7]{30,}|Qm\w{30,}|z\w{40,}|f01[0-9a-f]{30,})$/

interface Reading {
  readonly name: string
  readonly sequence?: number
  readonly path: string[]
}

/** Undefined if the name does not exist, was removed or has expired. */
export type FindName = (name: string, options: RefOptions) => Promise<RefState | undefined>

export interface NameLookups {
  get: Refs['get']
  /** The lookup of the names that are longer than one that was found. */
  findLonger(found: Resolved, signal: AbortSignal | undefined): Promise<FindName>
}

/** @throws CairnError NOT_FOUND, BAD_CID */
export async function resolveTarget(
  { get, findLonger }: NameLookups,
  target: string,
  signal: AbortSignal | undefined
): Promise<Resolved> {
  const { name: text, ...whose } = splitOwner(target)
  const options = { ...whose, signal }
  const readings = readingsOf(text)
  let missing: unknown
  // Most names have no slash, so the search begins with the shortest.
  for (const [i, reading] of readings.entries()) {
    const found = await get(reading.name, options)
      .then((ref) => stateAt(ref, reading))
      .catch((error: unknown) => {
        // A token for the name `a/b` may not look up `a`.
        if (!CairnError.is(error, 'NOT_FOUND') && !CairnError.is(error, 'FORBIDDEN')) throw error
        // The error for text such as `./photos` quotes it as it was typed.
        if (missing === undefined || reading.name !== segmentsOf(reading.name).join('/')) missing = error
      })
    if (found === undefined) continue
    const longer = readings.slice(i + 1)
    if (longer.length === 0) return found
    return (await longestOf(longer, await findLonger(found, signal), options)) ?? found
  }
  throw missing ?? new CairnError('BAD_CID', `neither a CID nor a name: ${target}`)
}

/** Ruling out a name needs a quorum. A read may be stale, so without one it settles for the shorter name. */
async function longestOf(
  readings: readonly Reading[],
  find: FindName,
  options: RefOptions
): Promise<Resolved | undefined> {
  const lookUp = async (reading: Reading): Promise<Resolved | undefined> => {
    const ref = await find(reading.name, options).catch((error: unknown) => {
      if (!CairnError.is(error, 'TOO_FEW_REPLICAS') && !CairnError.is(error, 'FORBIDDEN')) throw error
    })
    return ref ? stateAt(ref, reading) : undefined
  }
  return (await Promise.all(readings.map(lookUp))).findLast((found) => found !== undefined)
}

/** Finds the name that an update would change, or that of the given owner. It needs no listing. */
export function nameFinder(refs: Pick<Refs, 'get' | 'owners'>): FindName {
  return async (name, { owner, signal }) => {
    const ref = await (owner === undefined
      ? currentRef(refs, name, signal)
      : removedIfExpired(refs.get(name, { owner, signal })))
    if (ref?.root === undefined) return undefined
    // A client with its own key does not read the network's names unless it names their owner.
    return owner !== undefined || (await refs.owners(signal)).includes(ref.owner) ? ref : undefined
  }
}

/** The readings of a text, the shortest name first. In `site/./a.txt` the dot ends the name. */
function readingsOf(text: string): Reading[] {
  const segments = segmentsOf(text)
  const [beforeDot = ''] = text.replace(/^(\.?\/)+/, '').split('/./', 1)
  const count = Math.min(segmentsOf(beforeDot).length, NAME_SEGMENTS_MAX)
  const prefixes = Array.from({ length: count }, (_, i) => ({
    name: segments.slice(0, i + 1).join('/'),
    path: segments.slice(i + 1)
  }))
  if (prefixes.at(-1)?.name !== text) prefixes.push({ name: text, path: [] })
  return prefixes
    .flatMap(({ name, path }): Reading[] => {
      const [, base, sequence] = /^(.*)@(\d+)$/s.exec(name) ?? []
      const states = base === undefined ? [] : [{ name: base, sequence: Number(sequence), path }]
      return [...states, { name, path }]
    })
    .filter(({ name }) => canBeName(name))
}

/** @throws CairnError NOT_FOUND */
function stateAt(ref: RefState, { name, sequence: wanted, path }: Reading): Resolved {
  if (ref.expired) {
    throw new CairnError('NOT_FOUND', `${name} has expired: its lifetime is over`, {
      hint: `until its blocks are collected, it can be read as ${ref.root}`
    })
  }
  const sequence = wanted ?? ref.sequence
  const at = [ref, ...ref.history].find((state) => state.sequence === sequence)
  const { owner, hiddenAs } = ref
  const named = { owner, name, ...(hiddenAs === undefined ? {} : { hiddenAs }) }
  if (at?.root !== undefined)
    return { root: at.root, path, ref: named, ...(wanted === undefined ? {} : { sequence }) }
  if (at !== undefined) {
    throw new CairnError('NOT_FOUND', `${name} was removed, at sequence ${sequence}`, {
      hint: 'cairn ref ls lists all names'
    })
  }
  const known = [ref, ...ref.history].map((past) => past.sequence).join(', ')
  throw new CairnError('NOT_FOUND', `${name} has no root at ${sequence}`, {
    hint: `its history has ${known}`
  })
}

/**
 * Whether the text may begin with a name. Text that is neither a name nor a CID is reported as an invalid
 * CID.
 */
export function mayStartWithName(target: string): boolean {
  return !startsWithCid(target) && readingsOf(target).length > 0
}

/**
 * Refuses to create a name that reads would take for a CID, or for the name of another owner. One that exists
 * can still be updated. @throws CairnError BAD_NAME
 */
export async function checkNewName(
  find: FindName,
  { name, root }: { name: string; root: CID | string | undefined },
  signal: AbortSignal | undefined
): Promise<void> {
  if (root === undefined || root === 'same') return
  const prefix = startsWithCid(name) ? 'a CID' : splitOwner(name).owner && 'the id of an owner'
  if (prefix === undefined || (await find(name, { signal })) !== undefined) return
  throw new CairnError('BAD_NAME', `${name} cannot be a name, because it begins like ${prefix}`, {
    hint: 'choose a name with another beginning'
  })
}

function startsWithCid(text: string): boolean {
  const [first = ''] = segmentsOf(text)
  return CID_LIKE.test(first) || isCid(first) || /^(ipfs:|\/ipfs\/)/.test(text)
}

/** Splits a path into segments. `./photos/`, as a shell completes it, gives `photos`. */
const segmentsOf = (target: string): string[] =>
  target.split('/').filter((segment) => segment !== '' && segment !== '.')

/** Whether the text parses as a CID, even with an unsupported hash. */
function isCid(text: string): boolean {
  try {
    CID.parse(text)
    return true
  } catch {
    return false // then it may be a name
  }
}

function canBeName(text: string): boolean {
  try {
    toRefName(text)
    return true
  } catch {
    return false // the caller reports the error
  }
}
