/** Rules that the API, S3 and the file gateway share: reserved names, and buckets created on first write. */
import { checkAcceptsPlaintext, HIDDEN_PREFIX } from '@cairn/blocks'
import { CairnError, fromRefName, toRefName } from '@cairn/core'
import type { Buckets, Change } from '../api/index.ts'

/** Internal names, and those that track encrypted uploads, are hidden from clients. */
export function isHidden(bucket: string): boolean {
  const name = toRefName(bucket)
  return name.startsWith('.cairn') || name.startsWith(HIDDEN_PREFIX)
}

/** @throws CairnError FORBIDDEN */
export function checkNotReserved(name: string): void {
  if (!isHidden(name)) return
  throw new CairnError('FORBIDDEN', `the name ${fromRefName(name)} is reserved`, {
    hint: 'choose another name'
  })
}

/** The bucket for a name as its record stores it. @throws CairnError FORBIDDEN */
export function bucketIn({ name }: { name: string }): string {
  checkNotReserved(name)
  return fromRefName(name)
}

/**
 * Stores or deletes one object, for a client other than S3. Storing creates the bucket if necessary,
 * unless the key is a path in a folder.
 * @throws CairnError FORBIDDEN if the bucket has default encryption, which only S3 applies
 */
export async function changeObject(
  buckets: Buckets,
  bucket: string,
  change: Change,
  { asPath }: { asPath?: boolean | undefined } = {}
): Promise<void> {
  if (change.object === undefined) return void (await buckets.change(bucket, [change]))
  if (asPath) return await putFile(buckets, bucket, change)
  try {
    await putObject(buckets, bucket, change)
  } catch (error) {
    if (!CairnError.is(error, 'NOT_FOUND')) throw error
    await buckets.create(bucket)
    await putObject(buckets, bucket, change)
  }
}

/**
 * Stores a file of a folder. The name is never created or turned from a file into a bucket, and the commit
 * refuses a new key that would hide a file or a folder. @throws CairnError NOT_FOUND, PRECONDITION_FAILED
 */
async function putFile(buckets: Buckets, bucket: string, change: Change): Promise<void> {
  if (await (await buckets.snapshot(bucket)).isOneFile?.())
    throw new CairnError('PRECONDITION_FAILED', `${bucket} is a file, and not a folder`)
  await putObject(buckets, bucket, change.ifNoneMatch === '*' ? { ...change, preserve: true } : change)
}

/** Most buckets have no binding settings, so they are read only once the commit has refused the write. */
async function putObject(buckets: Buckets, bucket: string, change: Change): Promise<void> {
  try {
    await buckets.change(bucket, [Object.assign({ optimistic: true }, change)])
  } catch (error) {
    if (!CairnError.is(error, 'BAD_REQUEST')) throw error
    checkAcceptsPlaintext(bucket, await (await buckets.snapshot(bucket)).settings())
    await buckets.change(bucket, [change])
  }
}
