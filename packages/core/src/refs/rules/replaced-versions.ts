/**
 * Retention policy for replaced versions. Content that an update mostly discards is pinned for a while, so
 * that putting the wrong folder under a name, once or every night, does not destroy the earlier content.
 */
import { facetsOf } from './meaning.ts'

/**
 * Retention of a replaced version, in addition to the name's own, ms. Backups may go unchecked for a month.
 */
export const REPLACED_RETENTION_MS = 30 * 86_400_000
/**
 * Maximum replaced versions retained per name. Some names, such as a compressed dump, change completely with
 * each update, and would otherwise accumulate thirty versions.
 */
export const REPLACED_MAX = 3

export interface Replaced {
  /** Size of the old content, bytes. */
  readonly bytes: number
  /** Bytes of the old content that the new content shares. */
  readonly stays: number
  /** Bytes of the new content. */
  readonly newBytes: number
  /** Number of the name's replaced versions that are currently retained. */
  readonly retainedVersions: number
}

/**
 * Whether to retain the old content because the update discards most of it. If the new content is much
 * smaller, as after a failed dump, `REPLACED_MAX` does not apply.
 */
export function shouldRetainReplaced({ bytes, stays, newBytes, retainedVersions }: Replaced): boolean {
  if (bytes === 0 || 2 * stays >= bytes) return false
  return retainedVersions < REPLACED_MAX || 2 * newBytes < bytes
}

/**
 * Whether this or an earlier update explicitly set `keep` to 0. Buckets have 0 by default, so that deleting
 * objects frees space; that default does not permit one put to discard the whole bucket.
 */
export function declinesRetention(
  { keep, metadata }: { keep: number; metadata: Readonly<Record<string, string>> },
  requestedKeep: number | undefined
): boolean {
  return keep === 0 && (requestedKeep === 0 || facetsOf(metadata).createdMs === undefined)
}

/** The label of the pin that retains a replaced version. */
export function replacedVersionLabel(name: string, sequence: number): string {
  return `${name}@${sequence}`
}

/** The name whose replaced version a pin retains. Undefined for other pins. */
export function replacedVersionName({
  name: label = '',
  lifetimeMs
}: {
  name?: string | undefined
  lifetimeMs: number
}): string | undefined {
  return lifetimeMs > 0 ? /^(.+)@\d+$/s.exec(label)?.[1] : undefined
}

/** Whether a pin retains a replaced version of the name `of` or, by default, of any name. */
export function isReplacedVersion(pin: Parameters<typeof replacedVersionName>[0], of?: string): boolean {
  const name = replacedVersionName(pin)
  return name !== undefined && (of ?? name) === name
}
