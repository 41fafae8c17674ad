/** The features of the benchmark, in the order of its table. */
import { INPUTS } from './inputs.ts'
import type { Feature } from './trial.ts'

const { tiny, values, tree, archive, random } = INPUTS
const ON_DISK = [tiny, tree, archive, random]
const IN_MEMORY = [tiny, values, archive, random]

const ALL: readonly Feature[] = [
  { name: 'cli', title: 'CLI', inputs: ON_DISK },
  { name: 'library-files', title: 'library, files', inputs: ON_DISK },
  { name: 'library-values', title: 'library, by CID', inputs: IN_MEMORY },
  { name: 'library-bucket', title: 'library, bucket', inputs: IN_MEMORY },
  { name: 'http-values', title: 'HTTP, by CID', inputs: IN_MEMORY },
  { name: 'http-bucket', title: 'HTTP, bucket', inputs: IN_MEMORY },
  { name: 's3', title: 'S3', inputs: IN_MEMORY },
  { name: 'web', title: 'web UI', inputs: ON_DISK },
  { name: 'backup', title: 'CLI backup', inputs: ON_DISK, needsOldFiles: true }
]

export const FEATURES = Object.fromEntries(ALL.map((feature) => [feature.name, feature]))
