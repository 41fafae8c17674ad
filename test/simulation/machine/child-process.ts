/** `node:child_process`. The only program on a machine is Cairn, which starts itself for backups. */
import { EventEmitter } from 'node:events'
import { PassThrough } from 'node:stream'
import { errnoError, later, MAIN_PATH, type Process } from './machine.ts'

/** Starts the CLI on the parent's machine. */
export type StartCommand = (options: {
  args: readonly string[]
  onOutput(stream: 'stdout' | 'stderr', bytes: Buffer): void
}) => { exited: Promise<number>; kill(signal: 'SIGTERM' | 'SIGKILL'): void }

export function childProcessOf(parent: Process, start: StartCommand) {
  return {
    spawn(command: string, argv: readonly string[], { signal }: { signal?: AbortSignal } = {}) {
      if (!argv.includes(MAIN_PATH)) throw errnoError('ENOENT', command)
      const child = Object.assign(new EventEmitter(), {
        stdout: new PassThrough(),
        stderr: new PassThrough()
      })
      const toParent = (event: () => void) => later(parent, 0, event)
      const { exited, kill } = start({
        args: argv.slice(argv.indexOf(MAIN_PATH) + 1),
        onOutput: (stream, bytes) => toParent(() => child[stream].write(bytes))
      })
      signal?.addEventListener('abort', () => kill('SIGTERM'), { once: true })
      void exited.then((code) => toParent(() => child.emit('close', code)))
      return Object.assign(child, { kill: (name: 'SIGTERM' | 'SIGKILL' = 'SIGTERM') => kill(name) })
    }
  }
}
