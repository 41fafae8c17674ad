/**
 * Test selection and batching. `npm test` runs the files that declare no time limit, which finish in seconds.
 * Slower files, such as cluster tests, run only in `test:all`.
 */
import type { TestFile } from './find.ts'
import { isInMemory } from './pure.ts'

/** Directories whose quick tests share a process. */
const TOGETHER = ['packages/core/test/', 'packages/blocks/test/dag/', 'packages/blocks/test/bucket/']
/** Time limit of one batch, in ms. They take about 25 s on one core. */
const BATCH_LIMIT_MS = 240_000

export type Choice = 'quick' | 'rest' | 'all' | 'core'

export function choose(files: readonly TestFile[], choice: Choice): TestFile[] {
  if (choice === 'all') return [...files]
  if (choice === 'core') return files.filter(({ path, quick }) => quick && path.startsWith('packages/core/'))
  return files.filter(({ quick }) => quick === (choice === 'quick'))
}

/** Groups the pure tests into one batch per worker. The runner treats each batch as one file. */
export function batched(files: readonly TestFile[], workers: number): TestFile[] {
  const isPure = ({ path, quick }: TestFile): boolean =>
    quick && (TOGETHER.some((start) => path.startsWith(start)) || isInMemory(path))
  const pure = files.filter(isPure)
  const batches = Array.from({ length: Math.min(workers, pure.length) }, (_, i) =>
    pure.filter((_, at) => at % workers === i)
  )
  const asFiles = batches.map((batch, i): TestFile => {
    const name = `pure tests, ${i + 1} of ${batches.length} (${batch.length} files)`
    const paths = batch.map(({ path }) => path)
    return { path: name, paths, limitMs: BATCH_LIMIT_MS, exclusive: false, quick: true }
  })
  return [...asFiles, ...files.filter((file) => !isPure(file))]
}
