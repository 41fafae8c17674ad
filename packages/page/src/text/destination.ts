/** Validation of the names that users type when they create or rename an entry. */
import { HIDDEN_PREFIX } from '@cairn/blocks'
import { CairnError, COPIES_NAME, isBucketName, REF_NAME_BYTES_MAX, toRefName, toUtf8 } from '@cairn/core'

/** The longest name that a download can write to a disk, bytes. */
const FILE_NAME_BYTES_MAX = 255

export const BUCKET_NAME_RULE =
  'A bucket name has 3 to 63 lower-case letters, digits, dots and hyphens, ' +
  'and begins and ends with a letter or digit.'

/** @throws Error */
export function checkedName(name: string): string {
  if (/^\.{0,2}$|\//.test(name)) throw new Error('A name cannot be empty, "." or "..", or contain "/".')
  if (toUtf8(name).length > FILE_NAME_BYTES_MAX)
    throw new Error(`A name can have up to ${FILE_NAME_BYTES_MAX} bytes. Choose a shorter one.`)
  return name
}

/** The form in which a record stores a name of the top level. @throws Error */
export function storedName(name: string): string {
  if (name.startsWith('.cairn') || name.startsWith(HIDDEN_PREFIX) || name === COPIES_NAME)
    throw new Error(`The name "${name}" is reserved at the top level. Choose another, or use a folder.`)
  try {
    return toRefName(name)
  } catch (cause) {
    if (!CairnError.is(cause, 'BAD_NAME')) throw cause
    throw new Error(
      `A name at the top level can have up to ${REF_NAME_BYTES_MAX} bytes, of which a space takes three, ` +
        'and no control characters. Choose another.',
      { cause }
    )
  }
}

/** @throws Error */
export function checkedBucketName(name: string): string {
  if (isBucketName(name)) return name
  throw new Error(
    'S3 does not allow this name. Besides the rule above, it cannot be an IP address, begin with "xn--", ' +
      'or have a dot beside another dot or a hyphen.'
  )
}
