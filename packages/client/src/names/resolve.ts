/**
 * Resolution of user input such as `photos/2024` to a name, or else to a pin's label. A label may
 * contain slashes, like the path after it: an exact match wins, and otherwise the shortest existing prefix.
 */
import { labelOfTitle, longTitleOf, stateTitles } from '@cairn/blocks'
import { CairnError, isAutomaticPin } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { Pin } from '../nodes/types.ts'
import { splitOwner } from './owners.ts'
import type { OpenedPin, Pins } from './pins.ts'
import type { Refs, Resolved } from './refs.ts'

export interface Meant {
  root: CID
  /** The path below the root. */
  path: string[]
  /** The path as typed, if that differs from `path`: a bucket may have the keys `a//b` and `./a`. */
  key?: string
  /** The ref, if it is a name. */
  ref?: Resolved['ref']
  /** The number in `NAME@3`. Absent for the current state. */
  sequence?: number
  /** The pin, if the input matched a label instead of a name. */
  pin?: Pin
}

/** Maximum pins listed in the error for an ambiguous title. */
const LISTED_MAX = 5

/** @throws CairnError NOT_FOUND, BAD_REQUEST if the title is ambiguous */
export async function resolveArgument(
  { refs, pins }: { refs: Pick<Refs, 'resolve'>; pins: Pick<Pins, 'list'> },
  target: string,
  signal: AbortSignal | undefined
): Promise<Meant> {
  try {
    return await refs.resolve(target, signal)
  } catch (error) {
    if (!CairnError.is(error, 'NOT_FOUND')) throw error
    const titled = await findByLabel(pins, target, signal)
    if (titled === undefined) throw error
    return titled
  }
}

/**
 * The pin that a change or removal means, if its argument was that pin's title. The title of a backup state
 * or of another automatic pin stands only for its content, which may have a pin of the user's.
 */
export function titledPin({ pin, path }: Meant): OpenedPin | undefined {
  return pin !== undefined && path.length === 0 && !isAutomaticPin(pin) ? pin : undefined
}

/** The text after the name in `target`, if it has slashes or dots that `path` has lost. */
export function keyAsTyped(target: string, path: readonly string[]): string | undefined {
  const parts = target.split('/')
  const segments = parts.flatMap((part, i) => (part === '' || part === '.' ? [] : [i]))
  const nameEnds = segments.at(-path.length - 1)
  if (path.length === 0 || nameEnds === undefined) return undefined
  const isSame = segments.slice(-path.length).every((at, i) => parts[at] === path[i])
  const key = parts.slice(nameEnds + 1).join('/')
  return isSame && key !== path.join('/') ? key : undefined
}

const segmentsOf = (text: string): string[] => text.split('/').filter((segment) => segment !== '')

/** Each title with a pin that it selects. Only the titles of backup states are unique. */
function* titledPins(pins: readonly Pin[]): Generator<[string, Pin]> {
  const states = stateTitles(pins)
  for (const pin of pins) {
    const { name: label = '', root } = pin
    if (states.has(pin)) yield [longTitleOf(label, root), pin]
    if ((states.get(pin) ?? label) === label) yield [label, pin]
  }
}

async function findByLabel(
  pins: Pick<Pins, 'list'>,
  argument: string,
  signal: AbortSignal | undefined
): Promise<Meant | undefined> {
  const { name: target, ...whose } = splitOwner(argument)
  const typed = segmentsOf(target.normalize('NFC'))
  const prefixes = typed.map((_, last) => typed.slice(0, last + 1).join('/'))
  const candidates = await pins.list({
    ...whose,
    name: [...new Set(prefixes.flatMap((title) => [title, labelOfTitle(title)]))],
    signal
  })
  // Segment count of the best title so far; 0 for an exact match of the whole input.
  let best = Number.POSITIVE_INFINITY
  let found: Pin[] = []
  for (const [text, pin] of titledPins(candidates)) {
    const title = segmentsOf(text.normalize('NFC'))
    const rank = title.length === typed.length ? 0 : title.length
    if (title.length === 0 || rank > best || title.some((segment, i) => segment !== typed[i])) continue
    if (rank < best) found = []
    best = rank
    found.push(pin)
  }
  const [pin] = found
  if (pin === undefined) return undefined
  const length = best === 0 ? typed.length : best
  if (found.some(({ root }) => !root.equals(pin.root)))
    throw ambiguousName(typed.slice(0, length).join('/'), found)
  return { root: pin.root, path: segmentsOf(target).slice(length), pin }
}

const USE_A_NAME = 'a title is only a label; for a name that each put updates, use cairn put PATH --name NAME'

function ambiguousName(title: string, pins: readonly Pin[]): CairnError {
  const latest = [...pins].sort((a, b) => b.createdMs - a.createdMs)
  const listed = latest.slice(0, LISTED_MAX).map(({ root, createdMs }) => {
    return `${root}, put ${new Date(createdMs).toISOString().slice(0, 16).replace('T', ' ')}`
  })
  const more = latest.length > LISTED_MAX ? [`and ${latest.length - LISTED_MAX} more: cairn ls`] : []
  return new CairnError('BAD_REQUEST', `${pins.length} different things are called ${title}`, {
    hint: ['choose one by its CID (newest first):', ...listed, ...more, USE_A_NAME].join('\n')
  })
}
