/** Conditions that select among pins. Nodes apply them to stored titles, and clients to decrypted ones. */
import { isAutomaticPin } from './automatic-pins.ts'

/** The start of an encrypted name or title. */
export const HIDDEN_PREFIX = 'encrypted:'

/** Titles in one query. A lookup of `a/b/c` asks for three. */
export const QUERY_TITLES_MAX = 30

/** A pin must meet every condition that is given. */
export interface PinQuery {
  /** The pinned root, as a CID of version 1. */
  readonly cid?: string | undefined
  /** Any of these titles. They are compared as paths, so `photos/` equals `photos`. */
  readonly titles?: readonly string[] | undefined
  /** Only backup states, replaced versions and the pins of forks. */
  readonly automatic?: boolean | undefined
  /** Only the automatic pins of this name. */
  readonly versionsOf?: string | undefined
  /** An encrypted title meets every condition on titles, because only the caller can decrypt it. */
  readonly withEncrypted?: boolean | undefined
}

export interface TitledPin {
  readonly name?: string | undefined
  readonly lifetimeMs: number
}

export function matchesPinQuery(pin: TitledPin & { root: { toV1(): object } }, query: PinQuery): boolean {
  const { cid, titles, automatic = false, versionsOf, withEncrypted = false } = query
  const { name } = pin
  if (cid !== undefined && cid !== `${pin.root.toV1()}`) return false
  if (withEncrypted && name?.startsWith(HIDDEN_PREFIX)) return true
  if (automatic && !isAutomaticPin(pin)) return false
  if (versionsOf !== undefined && versionsOf !== versionedName(pin)) return false
  return titles === undefined || (name !== undefined && titles.map(normalTitle).includes(normalTitle(name)))
}

/** A title in NFC, without empty path segments. */
export function normalTitle(title: string): string {
  const segments = title.normalize('NFC').split('/')
  return segments.filter((segment) => segment !== '').join('/')
}

/** The name of which an automatic pin retains a version. Undefined for other pins. */
export function versionedName(pin: TitledPin): string | undefined {
  return isAutomaticPin(pin) ? pin.name?.slice(0, pin.name.lastIndexOf('@')) : undefined
}
