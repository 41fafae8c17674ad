/**
 * Test selection and batching. `npm test` runs the files that declare no time limit, which finish in seconds.
 * The files of a batch share a process, because loading and optimizing a node's code takes longer than most
 * tests. Batches follow from the list of files alone, never from timings.
 */
import type { TestFile } from './find.ts'

/** Directories whose files share processes. Simulations share only with each other, as they tune V8. */
const SHARING = /^(?:packages\/\w+|test(?:\/client|\/simulation|\/structure)?)\//
/** Files in a batch. Larger batches would leave a core idle at the end of a run. */
const BATCH_FILES_MAX = { quick: 40, long: 8, simulated: 5, endToEnd: 3 }

export type Choice = 'quick' | 'rest' | 'all' | 'release'

export function choose(found: readonly TestFile[], choice: Choice): TestFile[] {
  if (choice === 'release') return found.filter((file) => file.quick || file.campaign || file.releaseOnly)
  const files = found.filter(({ releaseOnly }) => !releaseOnly)
  if (choice === 'all') return files
  return files.filter(({ quick }) => quick === (choice === 'quick'))
}

/** Groups the files into batches, those with the highest time limits first. */
export function batched(files: readonly TestFile[]): TestFile[][] {
  const groups = Map.groupBy(files, ({ path, quick, ownProcess, exclusive }) => {
    const directory = SHARING.exec(path)?.[0]
    return ownProcess || exclusive || directory === undefined ? path : `${directory} ${quick}`
  })
  const batches = [...groups].flatMap(([key, group]) => {
    const count = Math.ceil(group.length / BATCH_FILES_MAX[kindOf(key, group)])
    return [...Map.groupBy(group, (_, i) => Math.floor((i * count) / group.length)).values()]
  })
  const limitOf = (batch: TestFile[]) => batch.reduce((sum, { limitMs }) => sum + limitMs, 0)
  return batches.sort((a, b) => limitOf(b) - limitOf(a))
}

function kindOf(key: string, [first]: readonly TestFile[]): keyof typeof BATCH_FILES_MAX {
  if (first?.quick) return 'quick'
  if (key.startsWith('test/simulation/')) return 'simulated'
  return key.startsWith('test/ ') ? 'endToEnd' : 'long'
}
