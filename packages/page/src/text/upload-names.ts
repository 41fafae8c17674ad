/** Names for uploads, chosen so that an upload never replaces existing data. */

export interface Dropped {
  /** The path from the dropped folder on. For a single file its name. */
  path: string
  file: File
}

/** A folder's files begin with its name; several things get a name of their own. */
export function nameOfDrop(dropped: readonly Pick<Dropped, 'path'>[], nowMs: number): string {
  const tops = new Set(dropped.map(({ path }) => path.split('/')[0]))
  const [top = ''] = tops
  if (tops.size === 1) return top
  const day = new Date(nowMs).toLocaleDateString('en', { day: 'numeric', month: 'long', year: 'numeric' })
  return `${dropped.length} files of ${day}`
}

/** `photo.jpg`, or `photo (2).jpg` where there is one already. */
export function freeName(wanted: string, taken: ReadonlySet<string>): string {
  const [, stem = wanted, ending = ''] = /^(.+?)(\.[^./]{1,8})?$/s.exec(wanted) ?? []
  for (let n = 1; ; n++) {
    const name = n === 1 ? wanted : `${stem} (${n})${ending}`
    if (!taken.has(name)) return name
  }
}

/** Paths as they are kept below the name: a dropped folder's own name is that of the whole. */
export function belowTop(dropped: readonly Dropped[]): Dropped[] {
  const isFolder = dropped.every(({ path }) => path.includes('/'))
  const tops = new Set(dropped.map(({ path }) => path.split('/')[0]))
  if (!isFolder || tops.size > 1) return [...dropped]
  return dropped.map(({ path, file }) => ({ path: path.slice(path.indexOf('/') + 1), file }))
}
