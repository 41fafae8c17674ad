/** Edits of the sources that bring back losses of data in everyday use. */
import type { Edit } from '../machine/bundle.ts'

/** The collector loses a reference to a subtree that is copied twice. */
export const MISCOUNTING: Edit = {
  file: 'core/src/collector/write-buffer.ts',
  find: '[...new Set(keys)]',
  put: 'keys'
}

export const EVERYDAY_MUTANTS: Readonly<Record<string, Edit>> = {
  'the collector miscounts copies': MISCOUNTING,
  'a name inherits the settings of a removed one': {
    file: 'core/src/refs/rules/recreation.ts',
    find: 'return root !== undefined &&',
    put: 'return false &&'
  },
  'a name inherits the digest records of a removed one': {
    file: 'client/src/upload/set-name.ts',
    find: 'found?.root === undefined ? undefined : found',
    put: 'found'
  }
}
