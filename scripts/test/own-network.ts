/**
 * A network namespace for a test file that adds interfaces. On the host, each new address would disturb the
 * files beside it: Chromium then aborts the requests that are connecting, and nodes announce the address.
 */
import { spawnSync } from 'node:child_process'

const UNSHARE = ['unshare', '--net', 'sh', '-c', 'ip link set lo up && exec "$@"', 'sh'] as const

/**
 * The command that runs this one in a new namespace, as the same process. Without root or iproute2 the
 * command is unchanged, because the file cannot add an interface either.
 */
export function inOwnNetwork(command: readonly [string, ...string[]]): readonly [string, ...string[]] {
  const [program, ...args] = UNSHARE
  const isAvailable = spawnSync(program, [...args, 'true'], { stdio: 'ignore' }).status === 0
  return isAvailable ? [...UNSHARE, ...command] : command
}
