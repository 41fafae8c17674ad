/**
 * The writes to one name or S3 key, and what a read may therefore return. Operations overlap only within
 * `concurrently`, except that a write with an unknown outcome may take effect at any later time.
 */
import type { Files } from '../scenario/host.ts'
import type { Content } from './census.ts'

export interface Version {
  /** The step that wrote it, for messages. */
  readonly label: string
  /** Undefined for a deletion. */
  readonly content: Content | undefined
}

export class History {
  /** The replication factor of its name. */
  replicas: number
  /** The last acknowledged write, or the last result of a read. */
  #current: Version = { label: 'nothing', content: undefined }
  /** The last version that had all its copies, and the acknowledged ones since. */
  #sinceReplicated: Version[] = [this.#current]
  readonly #unacknowledged = new Set<Version>()
  readonly #all: Version[] = []
  /** The versions that were current when a deletion began. */
  readonly #deleted = new Set<Version>()
  /** The acknowledged writes that overlapped the current one, until a read shows which has won. */
  #rivals: Version[] = []
  #overlapping: Version[] | undefined

  constructor(replicas: number) {
    this.replicas = replicas
  }

  get current(): Version {
    return this.#current
  }

  /** What a linearizable read may return. */
  get latest(): Version[] {
    return [this.#current, ...this.#rivals, ...this.#unacknowledged]
  }

  /** What a read may return after a disk was lost. */
  get recoverable(): Version[] {
    return [...this.#sinceReplicated, ...this.#rivals, ...this.#unacknowledged]
  }

  /** Whether some content must survive: it had all its copies, and nobody has tried to delete it since. */
  get isProtected(): boolean {
    return this.recoverable.every(({ content }) => content !== undefined)
  }

  /** Undefined if no command has printed that root. */
  contentWith(root: string): Content | undefined {
    return this.#all.find(({ content }) => content?.root === root)?.content
  }

  /** A restore from the trash may bring back whatever has been deleted. */
  mayRevive(): void {
    for (const version of this.#deleted) if (version.content !== undefined) this.#unacknowledged.add(version)
  }

  /** A recovery may go back to any earlier content. */
  mayRevert(): void {
    for (const version of this.#all) if (version.content !== undefined) this.#unacknowledged.add(version)
  }

  begin(version: Version): void {
    this.#all.push(version)
    if (version.content === undefined) for (const one of this.latest) this.#deleted.add(one)
    this.#unacknowledged.add(version)
  }

  /** The write was acknowledged, or a read has returned it. */
  confirm(version: Version): void {
    this.#unacknowledged.delete(version)
    if (!this.#sinceReplicated.includes(version)) this.#sinceReplicated.push(version)
    this.#current = version
    this.#rivals = [...(this.#overlapping ?? [])]
    this.#overlapping?.push(version)
  }

  /** Runs writes that overlap, so that any of the acknowledged ones may be the last. */
  async concurrently(writes: () => Promise<unknown>): Promise<void> {
    this.#overlapping = []
    await writes()
    this.#overlapping = undefined
  }

  settle(): void {
    this.#unacknowledged.clear()
    this.recordReplicated()
  }

  recordReplicated(): void {
    this.#sinceReplicated = [this.#current]
  }
}

export function isVersionOf({ content }: Version, files: Files | undefined): boolean {
  if (content === undefined || files === undefined) return content === files
  const isExpected = ([path, bytes]: [string, Buffer]) =>
    (content.files[path] ?? content.optionalFiles?.[path])?.equals(bytes)
  return Object.entries(files).every(isExpected) && Object.keys(content.files).every((path) => path in files)
}
