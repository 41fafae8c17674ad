/**
 * Lookup of a root's pins. Each label, and the absence of one, is a separate pin that retains the content
 * until it is removed. The first pin is named by the CID, the others by the CID and their label's hash. The
 * first records whether there are others, so one lookup is usually enough.
 */
import { CairnError, type Crypto, decodePin, groupOfPin, LISTING_KEYS, toHex, toUtf8 } from '@cairn/core'
import type { CID } from 'multiformats/cid'
import type { Pin } from '../api/node.ts'
import type { RefRecordView } from '../api/refs.ts'
import { pinOf, short } from '../claims/pin-record.ts'
import type { Shell } from '../shell/shell.ts'
import { removedIfExpired } from './expiry.ts'

const LABEL_HASH_BYTES = 16
const NO_BYTES = new Uint8Array()

export interface LocatedPin {
  name: string
  pin: Pin
  /** The claim group on which it relies. */
  group: string | undefined
}

/** The ref of an existing or future pin. */
export interface PinLocation {
  name: string
  now: RefRecordView | undefined
}

export interface PinLocations {
  /** The two names that the pin with this label may have. */
  namesOf(root: CID, label: string | undefined): string[]
  /**
   * The pin with this label, or the name for it. `first` must be marked as having siblings before it is
   * created. An expired pin counts as removed.
   */
  at(root: CID, label: string | undefined): Promise<PinLocation & { first?: RefRecordView }>
  /** All pins of a root. Looks for more only if the first pin is marked as having siblings. */
  of(root: CID): Promise<LocatedPin[]>
  /**
   * All pins of a root, found by asking all nodes. The first pin may be missing, or written by an older
   * node.
   */
  all(root: CID): Promise<LocatedPin[]>
}

/** The name of a pin that is not the first of its root. */
export function siblingPinName(cid: string, label: string | undefined, sha256: Crypto['sha256']): string {
  const hash = label === undefined ? NO_BYTES : sha256(toUtf8(label)).subarray(0, LABEL_HASH_BYTES)
  return `${cid}~${toHex(hash)}`
}

export function pinLocations({
  claimer,
  refs,
  crypto
}: Pick<Shell, 'claimer' | 'refs' | 'crypto'>): PinLocations {
  const { id: owner } = claimer
  const get = (name: string) => refs.get({ owner, name })
  const getUnexpired = async (name: string) => await removedIfExpired({ refs }, await get(name))
  const nameOf = (root: CID, label: string | undefined): string =>
    siblingPinName(`${root.toV1()}`, label, crypto.sha256)
  const all = async (root: CID): Promise<LocatedPin[]> => {
    const listed = await refs.list(owner, { keys: [LISTING_KEYS.named(`${root.toV1()}`)] })
    return listed.flatMap(located).filter(({ pin }) => pin.root.toV1().equals(root.toV1()))
  }
  return {
    namesOf: (root, label) => [`${root.toV1()}`, nameOf(root, label)],
    async at(root, label) {
      const name = `${root.toV1()}`
      const first = await getUnexpired(name)
      const pin = first && pinOf(first)
      if (first === undefined || (pin !== undefined && pin.name === short(label))) return { name, now: first }
      const other = nameOf(root, label)
      const hasMore = decodePin(first)?.hasSiblings === true
      const now = pin !== undefined || hasMore ? await getUnexpired(other) : undefined
      if (pin === undefined && now?.root === undefined) return { name, now: first }
      return { name: other, now, ...(hasMore ? {} : { first }) }
    },
    async of(root) {
      const first = await get(`${root.toV1()}`)
      if (decodePin(first)?.hasSiblings === true) return await all(root)
      return first === undefined ? [] : located(first)
    },
    all
  }
}

function located(ref: RefRecordView): LocatedPin[] {
  const pin = pinOf(ref)
  return pin === undefined ? [] : [{ name: ref.name, pin, group: groupOfPin(ref) }]
}

/** The default pin when no label is given: the unlabelled one, or else the only one. */
export function defaultPinOf(pins: readonly LocatedPin[]): LocatedPin | undefined {
  return pins.find(({ pin }) => pin.name === undefined) ?? (pins.length === 1 ? pins[0] : undefined)
}

export function severalPins(root: CID, pins: readonly LocatedPin[]): CairnError {
  const labels = pins.map(({ pin }) => JSON.stringify(pin.name)).join(', ')
  return new CairnError('BAD_REQUEST', `${pins.length} pins keep ${root}, with these titles: ${labels}`, {
    hint: `choose one to remove: cairn pin rm ${root} --title TITLE; or --all of them`
  })
}
