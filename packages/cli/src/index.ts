/** For scripts and tests: the program, the local cluster, and the tables of commands and settings. */
export {
  addNode,
  type ClusterNode,
  type ClusterOptions,
  killNode,
  runningNodes,
  startCluster,
  stopCluster,
  targetsOf
} from './local/cluster.ts'
export { signalProcess, until, untilGone } from './local/processes.ts'
export { EXIT_MEANINGS } from './output/failure.ts'
export * as format from './output/format.ts'
export { buildProgram, CommanderError } from './program.ts'
export { readRunning } from './session/home.ts'
export { clientOf } from './session/host.ts'
export { keyOf } from './session/settings.ts'
export { BY_VARIABLE, SETTINGS, variableOf } from './session/settings-table.ts'
