/** Names for uploads, chosen so that an upload never replaces existing data. */

export interface Dropped {
  /** The path starting at the dropped folder, or the name of a single file. */
  path: string
  file: File
}

/** One folder or file gives its own name. Several get a generated one. */
export function nameOfDrop(dropped: readonly Pick<Dropped, 'path'>[], nowMs: number): string {
  const tops = new Set(dropped.map(({ path }) => path.split('/')[0]))
  const [top = ''] = tops
  if (tops.size === 1) return top
  const day = new Date(nowMs).toLocaleDateString('en', { day: 'numeric', month: 'long', year: 'numeric' })
  return `${dropped.length} files of ${day}`
}

/** `photo.jpg`, or `photo (2).jpg` if that name is taken. */
export function freeName(wanted: string, taken: ReadonlySet<string>): string {
  const [, stem = wanted, extension = ''] = /^(.+?)(\.[^./]{1,8})?$/s.exec(wanted) ?? []
  for (let n = 1; ; n++) {
    const name = n === 1 ? wanted : `${stem} (${n})${extension}`
    if (!taken.has(name)) return name
  }
}

/** The same where only a request can tell whether a name is taken. */
export async function findFreeName(
  wanted: string,
  isTaken: (name: string) => Promise<boolean>
): Promise<string> {
  const taken = new Set<string>()
  for (let name = wanted; ; name = freeName(wanted, taken.add(name))) if (!(await isTaken(name))) return name
}

/** Paths below the name. A single dropped folder becomes the root. */
export function stripTopFolder(dropped: readonly Dropped[]): Dropped[] {
  const isFolder = dropped.every(({ path }) => path.includes('/'))
  const tops = new Set(dropped.map(({ path }) => path.split('/')[0]))
  if (!isFolder || tops.size > 1) return [...dropped]
  return dropped.map(({ path, file }) => ({ path: path.slice(path.indexOf('/') + 1), file }))
}
