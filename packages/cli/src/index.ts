/** What scripts use of the command: the cluster on this machine, and the client of its nodes. */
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
export { until } from './local/processes.ts'
export * as format from './output/format.ts'
export { clientOf } from './session/session.ts'
