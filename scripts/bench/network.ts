/**
 * A network namespace for the comparisons, in which loopback acknowledges every TCP segment at once.
 * Otherwise a server that leaves Nagle's algorithm on waits 40 ms for a delayed acknowledgement in each small
 * exchange, which says nothing about its storage.
 */
import { spawnSync } from 'node:child_process'

/** A second address of the namespace's loopback device. In a container, MinIO refuses 127.0.0.1. */
const SECOND_ADDRESS = '192.0.2.1'
const ADDRESSES = ['127.0.0.1', SECOND_ADDRESS]
const SETUP = [
  'ip link set lo up',
  `ip address add ${SECOND_ADDRESS}/32 dev lo`,
  ...ADDRESSES.map(
    (address) =>
      `ip route change local ${address} dev lo table local proto kernel scope host src ${address} quickack 1`
  ),
  'export BENCH_ISOLATED=1',
  'exec "$@"'
].join(' && ')

export const isIsolated = process.env.BENCH_ISOLATED === '1'
export const MINIO_ADDRESS = isIsolated ? SECOND_ADDRESS : '127.0.0.1'

/** Wraps a command so that it runs in the namespace. If the system allows none, it only warns. */
export function isolated(command: readonly string[]): readonly string[] {
  const flags = ['--map-root-user', '--net', 'sh', '-c', SETUP, 'sh']
  if (spawnSync('unshare', [...flags, 'true']).status === 0) return ['unshare', ...flags, ...command]
  console.error(
    'warning: no network namespace (it needs `unshare` and `ip`), so latencies may include 40 ms of TCP delay'
  )
  return command
}
