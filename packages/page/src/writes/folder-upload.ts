/**
 * Uploads into a folder. Each round plans the pending files on the latest state, asks its questions, and
 * commits each file on the condition that it read. A file whose commit is refused enters the next round.
 */
import { CairnError, counted } from '@cairn/core'
import type { Prompt, Report } from '../state/tasks.ts'
import { connected, encryptsUploads } from '../state/unlock.ts'
import { type Dropped, findFreeName } from '../text/upload-names.ts'
import { type FileTree, type Folder, fileAbove, isTaken, keyOf, openFolder } from './file-tree.ts'
import { ATTEMPTS_MAX, ask, inGroups, isConflict, preferTrash, type User, type Write } from './write.ts'

/** Concurrent uploads of small files, which then share commits. */
const UPLOADS_AT_ONCE = 3

interface Planned {
  file: File
  key: string
  /** The ETag of the file that it overwrites. */
  ifMatch: string | undefined
}

interface Plan {
  uploads: Planned[]
  /** The free path for each one that is a file here and a folder in the upload, or the reverse. */
  renamed: Map<string, string>
}

export function uploadInto({ bucket, path: folder }: Folder, files: readonly Dropped[]): Write {
  // It outlasts a failure, so that a repetition sends only the rest.
  const pending = new Map(files.map(({ path, file }) => [file, keyOf(folder, path)]))
  let overwritten = 0
  return async (user) => {
    if (await encryptsUploads()) await ask(user, plaintextPrompt(bucket))
    for (let round = 1; pending.size > 0; round++) {
      if (round > ATTEMPTS_MAX) throw new Error('Other programs keep changing these files. Try again later.')
      const plan = await planUploads(await openFolder(bucket), pending)
      if (!(await isAccepted(plan, folder, user))) break
      for (const { file, key } of plan.uploads) pending.set(file, key)
      await retainOverwritten(bucket, plan, user)
      await send(bucket, plan.uploads, user.report, ({ file, ifMatch }) => {
        pending.delete(file)
        if (ifMatch !== undefined) overwritten++
      })
    }
    if (pending.size === files.length) return undefined
    const share = pending.size > 0 ? `${files.length - pending.size} of ` : ''
    const earlier = overwritten > 0 ? ` Overwrote ${counted(overwritten, 'file')}.` : ''
    return { text: `Uploaded ${share}${counted(files.length, 'file')}.${earlier}` }
  }
}

const plaintextPrompt = (bucket: string): Prompt => ({
  title: 'Upload without encryption?',
  text:
    `"${bucket}" is not encrypted, so every node can read these files. ` +
    'To encrypt them, upload them on the Files page instead.',
  action: 'Upload unencrypted'
})

async function planUploads(tree: FileTree, pending: ReadonlyMap<File, string>): Promise<Plan> {
  const plan: Plan = { uploads: [], renamed: new Map() }
  const isPlanned = (path: string): boolean =>
    [...pending.values(), ...plan.renamed.values()].some((key) => `${key}/`.startsWith(`${path}/`))
  const freePath = async (path: string): Promise<string> => {
    const parent = path.slice(0, path.lastIndexOf('/') + 1)
    const isUsed = async (name: string) => isPlanned(parent + name) || (await isTaken(tree, parent + name))
    return parent + (await findFreeName(path.slice(parent.length), isUsed))
  }
  for (const [file, key] of pending) {
    const existing = await tree.file(key)
    const clash = existing ? undefined : (await tree.hasFolder(key)) ? key : await fileAbove(tree, key)
    if (clash === undefined) {
      plan.uploads.push({ file, key, ifMatch: existing?.etag })
      continue
    }
    const free = plan.renamed.get(clash) ?? (await freePath(clash))
    plan.renamed.set(clash, free)
    plan.uploads.push({ file, key: free + key.slice(clash.length), ifMatch: undefined })
  }
  return plan
}

async function isAccepted(
  { uploads, renamed }: Plan,
  folder: readonly string[],
  { confirm }: User
): Promise<boolean> {
  const prefix = keyOf(folder, '')
  const shown = (key: string): string => `"${key.startsWith(prefix) ? key.slice(prefix.length) : key}"`
  for (const [taken, free] of renamed) {
    const text = `${shown(taken)} exists already, and a file and a folder cannot have the same name.`
    if (!(await confirm({ title: `Upload as ${shown(free)}?`, text, action: 'Keep both' }))) return false
  }
  const [first, ...others] = uploads.filter(({ ifMatch }) => ifMatch !== undefined)
  if (first === undefined) return true
  return await confirm({
    title: `Overwrite ${others.length === 0 ? shown(first.key) : `${others.length + 1} files`}?`,
    text:
      `${shown(first.key)}${others.length === 0 ? ' exists' : ` and ${others.length} more exist`} already. ` +
      'For seven days, you can restore the earlier content from Deleted items.',
    action: 'Overwrite'
  })
}

async function retainOverwritten(bucket: string, { uploads }: Plan, user: User): Promise<void> {
  // No ETag is required: a file that has changed meanwhile fails its own commit.
  const keys = uploads.flatMap(({ key, ifMatch }) => (ifMatch === undefined ? [] : key))
  if (keys.length === 0) return
  await preferTrash<unknown>(user, 'Overwrite', connected().trash.retainFiles(bucket, keys), () => undefined)
}

async function send(
  bucket: string,
  uploads: readonly Planned[],
  report: Report,
  onStored: (upload: Planned) => void
): Promise<void> {
  const target = connected().bucket(bucket)
  const total = uploads.reduce((sum, { file }) => sum + file.size, 0)
  let [begun, bytesSent] = [0, 0]
  await inGroups(uploads, UPLOADS_AT_ONCE, async (upload) => {
    const { key, file, ifMatch } = upload
    const condition = ifMatch === undefined ? { ifNoneMatch: '*' } : { ifMatch }
    const put = target.put(key, file, { asPath: true, ...condition })
    begun++
    try {
      let before = 0
      for await (const { storedBytes } of put.progress()) {
        bytesSent += storedBytes - before
        before = storedBytes
        report(`Uploading file ${begun} of ${uploads.length}…`, bytesSent / (total || 1))
      }
      await put
      onStored(upload)
    } catch (error) {
      // The next round finds out what has changed.
      if (!isConflict(error) && !CairnError.is(error, 'NOT_FOUND')) throw error
    }
  })
}
