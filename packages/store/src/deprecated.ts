/** Deprecated aliases: the names under which earlier releases exported what has since been renamed. */
export type {
  /** @deprecated Use `TombstonedCopy`. */
  TombstonedCopy as EndedCopy,
  /** @deprecated Use `UnclaimedOptions`. */
  UnclaimedOptions as EndedOptions,
  /** @deprecated Use `UnclaimedPage`. */
  UnclaimedPage as EndedPage,
  /** @deprecated Use `UnclaimedTotal`. */
  UnclaimedTotal as EndedTotal
} from './contract/store.ts'
