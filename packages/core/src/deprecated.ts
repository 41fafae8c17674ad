/** Deprecated aliases: the names under which 0.1.0 exported what has since been renamed. */

export {
  /** @deprecated Use `isDeleting`. */
  isDeleting as isLettingGo,
  /** @deprecated Use `pendingHandoff`. */
  pendingHandoff as leftToHandOver,
  /** @deprecated Use `repairPausedFor`. */
  repairPausedFor as brakedFor
} from './core.ts'
export type {
  /** @deprecated Use `AtRiskKey`. */
  AtRiskKey as DoomedKey
} from './safety/at-risk.ts'
export {
  /** @deprecated Use `recordFirstReply`. */
  recordFirstReply as answeredAfter,
  /** @deprecated Use `recordHedge`. */
  recordHedge as askedTwice,
  /** @deprecated Use `recordPrimary`. */
  recordPrimary as askedOnce
} from './transfer/hedge.ts'
export {
  /** @deprecated Use `isGc`. */
  isGc as isFreeing
} from './wire.ts'
