/** Creation of empty folders and buckets. */
import { connected, writer } from '../state/unlock.ts'
import { checkedBucketName, checkedName } from '../text/destination.ts'
import { checkParents, type Folder, isTaken, keyOf, openFolder } from './file-tree.ts'
import { createEmptyFolder, isNameTaken } from './top-level.ts'
import { takenError, type Write } from './write.ts'

/** @param parent undefined for the top level */
export function createFolder(parent: Folder | undefined, name: string): Write {
  return async () => {
    checkedName(name)
    if (parent === undefined) return void (await createEmptyFolder(name))
    const [tree, key] = [await openFolder(parent.bucket), keyOf(parent.path, name)]
    if (await isTaken(tree, key)) throw takenError(name)
    await checkParents(tree, key)
    // As in S3, an empty folder is an empty object whose key ends in a slash.
    await connected()
      .bucket(parent.bucket)
      .put(`${key}/`, new Uint8Array(), { asPath: true, ifNoneMatch: '*' })
    return undefined
  }
}

/** @param askForPhrase resolves once the user has unlocked or cancelled */
export function createBucket(name: string, askForPhrase: () => Promise<void>): Write {
  return async () => {
    checkedBucketName(name)
    const { to, encrypt } = await writer(askForPhrase)
    if ((await isNameTaken(name)) || !(await to.bucket(name).create({ encrypt }))) throw takenError(name)
    return undefined
  }
}
