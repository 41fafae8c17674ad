/** The output of a program as the input of a backup. A dump that has failed must not become a state. */
import { fstatSync } from 'node:fs'
import { CairnError } from '@cairn/core'
import { quoted, safe } from '../output/format.ts'
import { startProgram } from './program-streams.ts'

/**
 * Starts the program when the first bytes are requested, without a shell. Its stderr goes to this process's.
 * @throws CairnError FILE_CHANGED after its last output, unless it has exited with 0; NOT_FOUND
 */
export async function* outputOfCommand(
  [program = '', ...args]: readonly string[],
  signal: AbortSignal
): AsyncGenerator<Uint8Array, void> {
  signal.throwIfAborted()
  // The scheduler and systemd give this process a socket, which the program could not open by its path.
  const streams = { input: '', stdout: 'pipe', stderr: fstatSync(2).isSocket() ? 'pipe' : 'inherit' } as const
  const { child, stdout, stderr, ended } = await startProgram(program, args, streams).catch((cause) => {
    throw CairnError.is(cause) ? cause : notStarted(program, cause)
  })
  stderr?.pipe(process.stderr)
  const stop = (): void => {
    child.kill()
    stdout?.destroy()
  }
  signal.addEventListener('abort', stop)
  try {
    signal.throwIfAborted()
    yield* stdout ?? []
    const { code, killedBy } = await ended
    signal.throwIfAborted()
    if (code !== 0) throw failed(program, code, killedBy)
  } catch (error) {
    signal.throwIfAborted()
    throw error
  } finally {
    signal.removeEventListener('abort', stop)
    child.kill() // the backup has failed first
    stdout?.destroy()
  }
}

function notStarted(program: string, cause: NodeJS.ErrnoException): CairnError {
  return new CairnError('NOT_FOUND', `could not start ${safe(quoted(program))} (${cause.code})`, {
    cause,
    hint: 'give the program and its arguments as separate words after --, and check the PATH'
  })
}

function failed(program: string, code: number | null, killedBy: string | null): CairnError {
  const how = code === null ? `was ended by ${killedBy}` : `exited with ${code}`
  return new CairnError('FILE_CHANGED', `${safe(quoted(program))} ${how}, so its output may be incomplete`, {
    hint: 'run that command by itself to see why it fails'
  })
}
