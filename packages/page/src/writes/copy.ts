/** Copies of files into another name, by their CIDs. They overwrite nothing, and a failure undoes them. */
import { checkReadableObject, EMPTY_FILE, isInlined, type StoredObject } from '@cairn/blocks'
import { putMetadataOf } from '@cairn/client/internal'
import { counted } from '@cairn/core'
import { api, bucketPath } from '../state/api.ts'
import type { Report } from '../state/tasks.ts'
import { connected } from '../state/unlock.ts'
import { sentence } from '../text/verdict.ts'
import { type FileTree, type Folder, keyOf, type ReadPath } from './file-tree.ts'
import { createEmptyFolder, createName } from './top-level.ts'
import { goneError, inGroups } from './write.ts'

/** Files of one move between names. One request to the trash takes as many paths. */
const FILES_MAX = 10_000
/** Concurrent requests, which then share commits. A browser has six connections, and events take one. */
const COPIES_AT_ONCE = 4

/** An empty folder. Its upload gives it an ETag. */
const FOLDER_MARKER = { cid: EMPTY_FILE, size: 0, etag: '' }

type Content = Pick<StoredObject, 'cid' | 'size' | 'etag' | 'type'>

/** A file or folder to copy. */
export interface Copy {
  name: string
  isFolder: boolean
  /** The part of each key that the copy replaces. */
  prefix: string
  objects: StoredObject[]
}

const tooManyError = (): Error =>
  new Error(
    `At most ${counted(FILES_MAX, 'file')} can leave their top-level folder at once. Move it in parts.`
  )

/** @param path that of a file, that of a folder with its slash, or empty for the whole tree */
export async function copyOf(tree: FileTree, name: string, path: string): Promise<Copy> {
  const isFolder = path === '' || path.endsWith('/')
  const objects: StoredObject[] = []
  for await (const object of isFolder ? tree.objects(path) : [await tree.file(path)]) {
    if (object === undefined) throw goneError(name)
    if (objects.push(checkReadableObject(object)) > FILES_MAX) throw tooManyError()
  }
  return { name, isFolder, prefix: path, objects }
}

/** What a copy has written so far. */
interface Written {
  /** The names that it has created. */
  names: string[]
  /** The keys that it has added to the target folder's name. */
  paths: ReadPath[]
}

/** @param to undefined for the top level */
export async function copyAll(
  copies: readonly Copy[],
  to: Folder | undefined,
  report: Report
): Promise<void> {
  const total = copies.reduce((sum, { objects }) => sum + objects.length, 0)
  if (total > FILES_MAX) throw tooManyError()
  const written: Written = { names: [], paths: [] }
  let done = 0
  try {
    for (const copy of copies) {
      if (to === undefined) written.names.push(await createTopLevel(copy))
      await inGroups(targetsOf(copy, to), COPIES_AT_ONCE, async ([key, content]) => {
        const etag = await addObject(to?.bucket ?? copy.name, key, content)
        if (etag !== undefined && to !== undefined) written.paths.push({ path: key, ifMatch: etag })
        report(`Moved ${counted(++done, 'file')}…`)
      })
    }
  } catch (error) {
    await takeBack(written, to).catch((cause: Error) => {
      const reasons = `${sentence((error as Error).message)} ${sentence(cause.message)}`
      throw new Error(`Nothing has left its place, but copies remain in the new one. ${reasons}`, { cause })
    })
    throw error
  }
}

/** A file is complete with its name. A folder begins empty. */
async function createTopLevel({ name, isFolder, objects: [file] }: Copy): Promise<string> {
  if (isFolder || file === undefined) await createEmptyFolder(name)
  else {
    const { refs } = connected()
    const metadata = putMetadataOf(file, [], { writer: await refs.owner(), proof: undefined })
    await createName(name, false, (ifSequence) => refs.set(name, file.cid, { metadata, ifSequence }))
  }
  return name
}

function targetsOf({ name, isFolder, prefix, objects }: Copy, to: Folder | undefined): [string, Content][] {
  const base = to === undefined ? '' : keyOf(to.path, isFolder ? `${name}/` : name)
  const targets = objects.map((object): [string, Content] => [base + object.key.slice(prefix.length), object])
  if (targets.length === 0) targets.push([base, FOLDER_MARKER])
  // At the top level, the name itself stands for the file or the folder.
  return targets.filter(([key]) => key !== '')
}

/** Returns the ETag of the copy. Undefined for the marker of a folder that has one already. */
async function addObject(
  name: string,
  key: string,
  { cid, size, etag, type }: Content
): Promise<string | undefined> {
  const bucket = connected().bucket(name)
  if (key.endsWith('/') && (await bucket.info(key)) !== undefined) return undefined
  const condition = { asPath: true, ifNoneMatch: '*' }
  // The marker of an empty folder has no block that a copy could refer to.
  if (isInlined(cid)) return (await bucket.put(key, cid.multihash.digest, condition)).etag
  await api('POST', bucketPath(name), { key, object: { cid: `${cid}`, size, etag, type }, ...condition })
  return etag
}

/** Others may have added to a new name already, so that goes to the trash. */
async function takeBack({ names, paths }: Written, to: Folder | undefined): Promise<void> {
  const { refs, trash } = connected()
  if (to !== undefined && paths.length > 0) await trash.delete(to.bucket, paths, { permanent: true })
  for (const name of names) await trash.remove({ names: [await refs.get(name, { latest: true })], pins: [] })
}
