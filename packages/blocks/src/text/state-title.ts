/**
 * The titles of backup states. A state is a pin with a label such as `docs@2026-01-31T120000`, in UTC.
 * Machines that cannot reach each other may give one label to different trees. The label is then the title of
 * the tree that was pinned first, and the others have their long titles: `docs@2026-01-31T120000~x4kq7mbe`.
 */
import { BACKUP_STATE_LABEL } from '@cairn/core'
import type { CID } from 'multiformats/cid'

/** The characters of its root in a long title. They are 38 bits of a hash. */
const ROOT_CHARS = 8
const LONG_TITLE = new RegExp(`^(.+)~[a-z2-7]{${ROOT_CHARS}}$`, 's')

interface LabelledPin {
  name?: string | undefined
  root: CID
  createdMs: number
  hiddenAs?: string | undefined
}

/** The label of the pin that has this title. */
export function labelOfTitle(title: string): string {
  const [, label = ''] = LONG_TITLE.exec(title) ?? []
  return BACKUP_STATE_LABEL.test(label) ? label : title
}

/** Undefined for a title that is not a backup state's. */
export function parseStateTitle(title: string | undefined): { name: string; atMs: number } | undefined {
  const [, name, day, hour, minute, second] = BACKUP_STATE_LABEL.exec(labelOfTitle(title ?? '')) ?? []
  const atMs = Date.parse(`${day}T${hour}:${minute}:${second}Z`)
  return name === undefined || Number.isNaN(atMs) ? undefined : { name, atMs }
}

/** A long title selects its state also if no other state has that label. */
export function longTitleOf(label: string, root: CID): string {
  return `${label}~${`${root.toV1()}`.slice(-ROOT_CHARS)}`
}

/** The title of each of these pins that is a state. */
export function stateTitles<Pin extends LabelledPin>(pins: readonly Pin[]): Map<Pin, string> {
  const titles = new Map<Pin, string>()
  const firstRoots = new Map<string, CID>()
  for (const pin of pins.toSorted(byPrecedence)) {
    const { name: label = '', root } = pin
    if (!BACKUP_STATE_LABEL.test(label)) continue
    if (!firstRoots.has(label)) firstRoots.set(label, root)
    titles.set(pin, root.equals(firstRoots.get(label)) ? label : longTitleOf(label, root))
  }
  return titles
}

/** A label that the reader has decrypted comes first, because a plain one may be another person's. */
function byPrecedence(a: LabelledPin, b: LabelledPin): number {
  const isPlain = ({ hiddenAs }: LabelledPin): number => Number(hiddenAs === undefined)
  return isPlain(a) - isPlain(b) || a.createdMs - b.createdMs || (`${a.root}` < `${b.root}` ? -1 : 1)
}
