/** Uploads in progress, and collection of dropped or chosen files. */
import type { PutResult } from '@cairn/client'
import { signal } from '@preact/signals'
import type { Route } from '../text/route.ts'
import { type Dropped, freeName, nameOfDrop, stripTopFolder } from '../text/upload-names.ts'
import { loadNames, names } from './names.ts'
import { client, isOwner } from './state.ts'

export interface Upload {
  id: number
  name: string
  bytes: number
  total: number
  stored?: { route: Route; replicas: number; wanted: number }
  error?: string
}

export const uploads = signal<readonly Upload[]>([])

let nextId = 0

/** Uploads the dropped files. With `into`, they replace the content of that name. */
export async function put(dropped: readonly Dropped[], into?: string): Promise<void> {
  const { value: to } = client
  if (to === undefined || dropped.length === 0) return
  if (into !== undefined && !confirm(replacePrompt(into, dropped))) return
  const taken = new Set((names.value ?? []).map((named) => named.name))
  const name = into ?? freeName(nameOfDrop(dropped, Date.now()), taken)
  const total = dropped.reduce((sum, { file }) => sum + file.size, 0)
  const id = nextId++
  uploads.value = [{ id, name, bytes: 0, total }, ...uploads.value]
  try {
    // a put-only token cannot create names, so its uploads become pins
    const options = into !== undefined || isOwner.value ? { name, ref: { name } } : { name }
    const [first] = dropped
    const isFile = dropped.length === 1 && first !== undefined && !first.path.includes('/')
    const files = stripTopFolder(dropped).map(({ path, file }) => ({ path, content: file }))
    const upload = isFile ? to.put(first.file, options) : to.putDir(files, { ...options, total })
    for await (const { phase, bytes } of upload.progress())
      if (phase === 'sending') updateUpload(id, { bytes })
    const result = await upload
    updateUpload(id, {
      stored: { route: routeOf(result, name), replicas: result.replicas, wanted: result.wanted }
    })
    await loadNames()
  } catch (error) {
    updateUpload(id, { error: (error as Error).message })
  }
}

function replacePrompt(name: string, dropped: readonly Dropped[]): string {
  const what =
    dropped.length === 1 ? `the single file "${dropped[0]?.path}"` : `these ${dropped.length} files`
  return `Replace everything in "${name}" with ${what}? Its current contents are not merged in.`
}

export function dismissUpload(id: number): void {
  uploads.value = uploads.value.filter((one) => one.id !== id)
}

function updateUpload(id: number, to: Partial<Upload>): void {
  uploads.value = uploads.value.map((one) => (one.id === id ? { ...one, ...to } : one))
}

function routeOf({ cid, ref }: PutResult, title: string): Route {
  if (ref === undefined) return { at: 'cid', id: `${cid}`, title, path: [] }
  return { at: 'name', id: ref.owner, title: ref.name, path: [] }
}

/** Files and folders of a drop. Browsers return a folder's entries in batches of 100. */
export async function droppedIn({ items }: DataTransfer): Promise<Dropped[]> {
  // read synchronously: the browser empties the list at the first await
  const entries = [...items].flatMap((item) => item.webkitGetAsEntry() ?? [])
  const dropped: Dropped[] = []
  for (const entry of entries) await collect(entry, dropped)
  return dropped
}

async function collect(entry: FileSystemEntry, dropped: Dropped[]): Promise<void> {
  const path = entry.fullPath.replace(/^\//, '')
  if (entry.isFile) {
    const file = await new Promise<File>((resolve, reject) =>
      (entry as FileSystemFileEntry).file(resolve, reject)
    )
    dropped.push({ path, file })
    return
  }
  const reader = (entry as FileSystemDirectoryEntry).createReader()
  for (;;) {
    const some = await new Promise<FileSystemEntry[]>((resolve, reject) =>
      reader.readEntries(resolve, reject)
    )
    if (some.length === 0) return
    for (const one of some) await collect(one, dropped)
  }
}

/** Files of an input. Those of a chosen folder have relative paths. */
export function chosenIn({ files }: HTMLInputElement): Dropped[] {
  return [...(files ?? [])].map((file) => ({ path: file.webkitRelativePath || file.name, file }))
}
