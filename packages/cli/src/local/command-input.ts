/** The output of a program as the input of a backup. A dump that has failed must not become a state. */
import { CairnError } from '@cairn/core'
import { quoted, safe } from '../output/format.ts'

/**
 * Starts the program when the first bytes are requested, without a shell. Its stderr is this process's.
 * @throws CairnError FILE_CHANGED after its last output, unless it has exited with 0; NOT_FOUND
 */
export async function* outputOfCommand(
  [program = '', ...args]: readonly string[],
  signal: AbortSignal
): AsyncGenerator<Uint8Array, void> {
  const { spawn } = await import('node:child_process')
  const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'inherit'], signal })
  const finished = new Promise<CairnError | undefined>((resolve) => {
    child.once('error', (cause) => resolve(notStarted(program, cause)))
    child.once('close', (code, killedBy) => resolve(code === 0 ? undefined : failed(program, code, killedBy)))
  })
  try {
    yield* child.stdout
    const error = await finished
    signal.throwIfAborted()
    if (error !== undefined) throw error
  } finally {
    child.kill() // the backup has failed first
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
