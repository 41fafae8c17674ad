/**
 * Leak detection for processes. A process belongs to a test if it is in the test's process group or session,
 * or has the test's TMPDIR in its environment, which also catches daemons. Uses /proc on Linux. On macOS,
 * `ps` reveals only the process group. Windows has neither, so no leaked process is detected there.
 */
import { spawnSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'

export interface Owner {
  /** The leader of the test's process group and session. */
  pid: number
  /** The test's TMPDIR. */
  tmp: string
}

export interface Left {
  pid: number
  command: string
}

/** Characters of a command line that a report shows. */
const COMMAND_CHARS = 160

/** The test's live processes, including its main process. */
export function processesOf(owner: Owner): Left[] {
  if (process.platform === 'win32') return []
  return process.platform === 'linux' ? fromProc(owner) : fromPs(owner)
}

/**
 * True if a thread is runnable or waits for the disk. An open handle leaves all asleep. Before it exits, the
 * main thread sleeps until V8's threads have finished, which takes long at a low priority.
 */
export function isWorking(pid: number): boolean {
  try {
    return readdirSync(`/proc/${pid}/task`).some((id) => ['R', 'D'].includes(statOf(Number(id))[0] ?? ''))
  } catch (error) {
    return absent(error, false)
  }
}

/** Named network namespaces, which outlive the process that created them. */
export function networkNamespaces(): string[] {
  try {
    return readdirSync('/run/netns')
  } catch (error) {
    return absent(error, [])
  }
}

/** Sends SIGKILL to each process, ignoring those that have already exited. */
export function killAll(left: readonly Left[]): void {
  for (const { pid } of left) {
    try {
      process.kill(pid, 'SIGKILL')
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error
    }
  }
}

const allPids = (): number[] => readdirSync('/proc').map(Number).filter(Number.isInteger)
/** The live processes that are older than every test, so that no scan needs to read them. */
let older = new Set(process.platform === 'linux' ? allPids() : [])

/** The ids of the test's live processes, on Linux. */
export function pidsOf(owner: Owner): number[] {
  const pids = allPids()
  older = new Set(pids.filter((pid) => older.has(pid)))
  return pids.filter((pid) => !older.has(pid) && belongs(pid, owner))
}

function fromProc(owner: Owner): Left[] {
  return pidsOf(owner).map((pid) => ({ pid, command: commandOf(pid) }))
}

/** The fields of /proc/PID/stat that follow the command: state, parent, group, session and so on. */
export function statOf(pid: number): string[] {
  const stat = readProc(`${pid}/stat`)
  return stat.slice(stat.lastIndexOf(')') + 2).split(' ')
}

function belongs(pid: number, owner: Owner): boolean {
  const [state, , group, session] = statOf(pid)
  if (state === undefined || state === '' || state === 'Z' || state === 'X') return false
  if (session === '0') return false // a kernel thread
  if (Number(group) === owner.pid || Number(session) === owner.pid) return true
  const tmp = /(?:^|\0)TMPDIR=([^\0]*)/.exec(readProc(`${pid}/environ`))?.[1]
  return tmp === owner.tmp || tmp?.startsWith(`${owner.tmp}/`) === true // or a subdirectory of it
}

function commandOf(pid: number): string {
  return readProc(`${pid}/cmdline`).replaceAll('\0', ' ').trim().slice(0, COMMAND_CHARS)
}

function readProc(name: string): string {
  try {
    return readFileSync(`/proc/${name}`, 'latin1')
  } catch (error) {
    return absent(error, '')
  }
}

/** Ignores errors from a process that exited during inspection or belongs to another user. */
function absent<T>(error: unknown, value: T): T {
  const code = (error as NodeJS.ErrnoException).code ?? ''
  if (['ENOENT', 'ESRCH', 'EACCES', 'EPERM', 'EINVAL'].includes(code)) return value
  throw error
}

function fromPs(owner: Owner): Left[] {
  const { stdout } = spawnSync('ps', ['-A', '-o', 'pid=,pgid=,stat=,command='], { encoding: 'utf8' })
  return stdout.split('\n').flatMap((line) => {
    const [, pid, group, state, command = ''] = /^\s*(\d+)\s+(\d+)\s+(\S+)\s+(.*)$/.exec(line) ?? []
    if (Number(group) !== owner.pid || state?.startsWith('Z')) return []
    return [{ pid: Number(pid), command: command.slice(0, COMMAND_CHARS) }]
  })
}
