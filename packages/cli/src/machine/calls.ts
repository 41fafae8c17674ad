/** The calls that a browser with local authority makes to this machine. */
import { CairnError } from '@cairn/core'
import type { LocalMachine } from '@cairn/gateway/internal/local'
import { describeFailure } from '../output/failure.ts'
import { listFolders } from './folders.ts'

export function createCalls(): LocalMachine['calls'] {
  return {
    folders: explained(({ path }, signal) => listFolders(path, signal))
  }
}

/** A folder that is absent or unreadable is the user's concern, and no bug of the server. */
function explained<Request, Response>(call: (request: Request, signal: AbortSignal) => Promise<Response>) {
  return (request: Request, signal: AbortSignal): Promise<Response> =>
    call(request, signal).catch((cause: NodeJS.ErrnoException) => {
      if (CairnError.is(cause) || cause.syscall === undefined) throw cause
      throw new CairnError('BAD_REQUEST', describeFailure(cause).message, { cause })
    })
}
