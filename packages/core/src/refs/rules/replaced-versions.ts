/**
 * Retention policy for replaced versions. Content that an update mostly discards is pinned for a while, so
 * that putting the wrong folder under a name, once or every night, does not destroy the earlier content.
 */

/** How long it is kept, besides what the name itself keeps, ms. Nobody may look at backups for a month. */
export const SPARED_MS = 30 * 86_400_000
/**
 * Earlier contents of one name that are kept at a time. Some names change completely with each update, for
 * example a compressed dump. They then take this many more copies, and not thirty.
 */
export const SPARED_MAX = 3

/** The key in the metadata of a name that was made as a bucket, for when that was, ms since 1970. */
export const BUCKET_CREATED = 'created'

export interface Replaced {
  /** Bytes of what the name pointed to. */
  readonly bytes: number
  /** How many of these the new content has, too. */
  readonly stays: number
  /** Bytes of the new content. */
  readonly newBytes: number
  /** How many earlier contents of the name are kept now. */
  readonly spared: number
}

/**
 * Whether the earlier content is kept: most of it would go. If the new content is much smaller, as after a
 * failed dump, it is kept however many others are.
 */
export function isToSpare({ bytes, stays, newBytes, spared }: Replaced): boolean {
  if (bytes === 0 || 2 * stays >= bytes) return false
  return spared < SPARED_MAX || 2 * newBytes < bytes
}

/**
 * Whether a name was told to keep nothing earlier, by this update or by one before. A bucket keeps nothing
 * earlier without being told, so that what is removed from it frees its room. That is no wish to lose all of
 * it by one put.
 */
export function wantsNothingSpared(
  { keep, metadata }: { keep: number; metadata: Readonly<Record<string, string>> },
  askedKeep: number | undefined
): boolean {
  return keep === 0 && (askedKeep === 0 || metadata[BUCKET_CREATED] === undefined)
}

/** The label of the pin that keeps an earlier content. */
export function sparedLabel(name: string, sequence: number): string {
  return `${name}@${sequence}`
}

/** The name of which a pin keeps an earlier content. Undefined for other pins. */
export function sparedName({
  name: label = '',
  lifetimeMs
}: {
  name?: string | undefined
  lifetimeMs: number
}): string | undefined {
  return lifetimeMs > 0 ? /^(.+)@\d+$/s.exec(label)?.[1] : undefined
}

/** Whether a pin keeps an earlier content, of this name or of any. */
export function isSpared(pin: Parameters<typeof sparedName>[0], of?: string): boolean {
  const name = sparedName(pin)
  return name !== undefined && (of ?? name) === name
}
