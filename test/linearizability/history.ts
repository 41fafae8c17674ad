/** Histories of S3 operations, and their linearizability check by the Go program in `porcupine/`. */
import { execFileSync, spawnSync } from 'node:child_process'
import { join } from 'node:path'

export type OperationType =
  | 'create-bucket'
  | 'head-bucket'
  /** Shows whether this bucket is listed. */
  | 'list-buckets'
  | 'delete-bucket'
  | 'get'
  | 'list'
  | 'put'
  | 'delete'
  | 'create-upload'
  | 'upload-part'
  | 'complete-upload'

export interface Call {
  bucket: string
  type: OperationType
  key?: string
  /** The value written or read. Empty for a missing object. */
  value?: string
  /** The value that a conditional write requires, or `absent`. */
  if?: string
  upload?: string
}

export interface Operation extends Call {
  /** The value of each listed key. */
  listing?: Record<string, string>
  /** `unknown`: the write failed or timed out, and may take effect at any later time, or never. */
  outcome: 'ok' | 'refused' | 'no-bucket' | 'unknown'
  startUs: number
  endUs: number
  /** For the reader of a failure: the machine that was asked, and its error. */
  via?: number
  error?: string
}

/** A bucket whose history has no linearization (`Illegal`), or none that was found in time (`Unknown`). */
export interface Violation {
  bucket: string
  result: 'Illegal' | 'Unknown'
  /** The end of the first operation that could not be ordered. */
  stuckUs: number
}

/** Operations that a failure report shows, before the one that could not be ordered. */
const CONTEXT_OPERATIONS = 25

export const nowUs = (): number => Math.round(performance.now() * 1_000)

export const WHY_NO_CHECKER = spawnSync('go', ['version']).status === 0 ? undefined : 'go is not installed'

/** Compiles the checker into the folder. */
export function buildChecker(folder: string): (history: readonly Operation[]) => Violation[] {
  const program = join(folder, 'porcupine')
  const cwd = join(import.meta.dirname, 'porcupine')
  execFileSync('go', ['build', '-buildvcs=false', '-o', program, '.'], { cwd, stdio: 'pipe' })
  return (history) => {
    const input = history.map((operation) => JSON.stringify(operation)).join('\n')
    const lines = execFileSync(program, { input, encoding: 'utf8' }).trimEnd().split('\n')
    const verdicts = lines.map((line) => JSON.parse(line) as Violation | { result: 'Ok' })
    return verdicts.filter((verdict) => verdict.result !== 'Ok')
  }
}

/** The operations around a violation, and the bucket's earlier writes of unknown outcome. */
export function explain(history: readonly Operation[], { bucket, result, stuckUs }: Violation): string {
  const earlier = history.filter((one) => one.bucket === bucket && one.startUs <= stuckUs)
  const lines = earlier
    .filter((one, i) => one.outcome === 'unknown' || i >= earlier.length - CONTEXT_OPERATIONS)
    .map(({ bucket: _, ...one }) => `${one.endUs === stuckUs ? '>' : ' '} ${JSON.stringify(one)}`)
  return [`${bucket}: ${result}`, ...lines].join('\n')
}
