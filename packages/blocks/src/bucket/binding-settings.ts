/**
 * Binding settings: those that restrict a client whose key has every right. They are a policy with a Deny,
 * and default encryption. A server must read them before it admits a write, and older nodes must refuse them.
 */
import { CairnError, isError } from '@cairn/core'

interface Settings {
  readonly policy?: string
  readonly defaultEncryption?: string
}

/** Decoded settings are shared between callers, so each policy is searched once. */
const searched = new WeakMap<Settings, boolean>()

export function hasBindingSettings(settings: Settings): boolean {
  return settings.defaultEncryption !== undefined || hasDeny(settings)
}

/** For every writer but S3, which alone can encrypt single objects. @throws CairnError FORBIDDEN */
export function checkAcceptsPlaintext(bucket: string, { defaultEncryption }: Settings): void {
  if (defaultEncryption === undefined) return
  throw new CairnError(
    'FORBIDDEN',
    `nothing was stored: ${bucket} has default encryption, which only S3 applies`,
    {
      hint: 'upload with an S3 client, or first remove the setting with DeleteBucketEncryption'
    }
  )
}

/** Whether a bucket with the settings `after` restricts its clients as one with `before` does. */
export function retainsBindingSettings(before: Settings, after: Settings): boolean {
  const retainsDeny = !hasDeny(before) || before.policy === after.policy
  return retainsDeny && (before.defaultEncryption === undefined || after.defaultEncryption !== undefined)
}

export function hasDeny(settings: Settings): boolean {
  if (settings.policy === undefined) return false
  const found = searched.get(settings) ?? !onlyAllows(settings.policy)
  searched.set(settings, found)
  return found
}

function onlyAllows(policy: string): boolean {
  try {
    return [JSON.parse(policy)?.Statement].flat().every((statement) => statement?.Effect !== 'Deny')
  } catch (error) {
    if (isError(error, 'SyntaxError')) return false // nobody can tell what it means
    throw error
  }
}
