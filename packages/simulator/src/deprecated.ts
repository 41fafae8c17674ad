/** Deprecated aliases: the names under which earlier releases exported what has since been renamed. */

export {
  /** @deprecated Use `hasCapacity`. */
  hasCapacity as hasRoom,
  /** @deprecated Use `listUnclaimed`. */
  listUnclaimed as listEnded
} from './cluster/disk.ts'
export {
  /** @deprecated Use `recordReleaseMessages`. */
  recordReleaseMessages as noteWords,
  /** @deprecated Use `runIdOf`. */
  runIdOf as lifeOf
} from './cluster/release.ts'
export {
  /** @deprecated Use `reportChanges`. */
  reportChanges as tellChanges
} from './cluster/state.ts'
export {
  /** @deprecated Use `metadataOf`. */
  metadataOf as factsOf
} from './engine/members.ts'
export {
  /** @deprecated Use `finalUpdate`. */
  finalUpdate as lastWord
} from './experiments/ref-chaos.ts'
export {
  /** @deprecated Use `trackClaims`. */
  trackClaims as keepLedger
} from './experiments/ref-claims.ts'
export type {
  /** @deprecated Use `MutantResult`. */
  MutantResult as Bite
} from './mutants/mutation-testing.ts'
export {
  /** @deprecated Use `testMutant`. */
  testMutant as bite,
  /** @deprecated Use `testMutants`. */
  testMutants as biteAll
} from './mutants/mutation-testing.ts'
export type {
  /** @deprecated Use `ScenarioWorker`. */
  ScenarioWorker as Crew
} from './mutants/worker-pool.ts'
export {
  /** @deprecated Use `startWorker`. */
  startWorker as startCrew
} from './mutants/worker-pool.ts'
export {
  /** @deprecated Use `logEvent`. */
  logEvent as note,
  /** @deprecated Use `recordReplicated`. */
  recordReplicated as noteWhole,
  /** @deprecated Use `unclaimedKeys`. */
  unclaimedKeys as endedKeys
} from './scenario/world.ts'
