/** Deprecated aliases: the names under which 0.1.0 exported what has since been renamed. */

export type {
  /** @deprecated Use `Completeness`. */
  Completeness as Wholeness
} from './tree/completeness.ts'
export {
  /** @deprecated Use `completeness`. */
  completeness as wholeness
} from './tree/completeness.ts'
