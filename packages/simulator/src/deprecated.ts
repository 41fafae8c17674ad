/** Deprecated aliases: the names under which 0.1.0 exported what has since been renamed. */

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
