/** What the package needs from the program that uses it. */
import type { Client, Link } from '@cairn/client'
import type { BackupEvent, CallOptions } from './events.ts'

/** A data directory, with its keys and its nodes. */
export interface BackupHost {
  /** The data directory. It has the caches and schedules, and is left out of every backup. */
  readonly home: string
  /** Puts then use no caches, and so read every file. */
  readonly isReadOnly?: boolean
  /** They apply where neither a call nor the backup decides. */
  readonly defaults: { readonly encrypt?: boolean | undefined; readonly replicas?: number | undefined }
  /** The name of the signing key with which the client updates names, if it is not the node's. */
  readonly signingKey: string | undefined
  /** A client with the current encryption key. With a share link, it can also read the link's target. */
  client(link?: Pick<Link, 'server'> & Partial<Pick<Link, 'secret'>>): Promise<Client>
  /** The encryption key. Undefined if there is none yet. */
  secret(): Promise<Uint8Array | undefined>
  /** Creates the encryption key unless it exists. Resolves with whether it is new. */
  createSecret(): Promise<boolean>
  /** Whether the user has noted the key's recovery phrase. A new backup is then encrypted in any network. */
  isPhraseConfirmed?(): Promise<boolean>
  /** The ids of all signing keys. */
  signingKeyIds(): Promise<string[]>
  /** Whether a node runs in the data directory, now or at times. Only that can update a name later. */
  hasNode(): Promise<boolean>
  /** Cancels every call that has no signal of its own. */
  readonly signal?: AbortSignal
  /** Receives the messages and events of every call. */
  readonly reporter?: Reporter
  /** Called before a new backup would be stored unencrypted. Resolves with whether to encrypt it. */
  offerEncryption?(): Promise<boolean>
}

export interface Reporter {
  info(message: string): void
  warn(message: string): void
  emit(event: Exclude<BackupEvent, { message: string }>): void
  /** Whether the total of an upload is worth a second walk of its folder. */
  readonly showsProgress: boolean
}

/** One call. */
export interface Context extends BackupHost {
  readonly signal: AbortSignal
  readonly reporter: Reporter
}

export function contextOf(
  host: BackupHost,
  { signal = host.signal ?? new AbortController().signal, onEvent }: OptionalCall = {}
): Context {
  const reporter: Reporter = {
    info(message) {
      host.reporter?.info(message)
      onEvent?.({ type: 'info', message })
    },
    warn(message) {
      host.reporter?.warn(message)
      onEvent?.({ type: 'warning', message })
    },
    emit(event) {
      host.reporter?.emit(event)
      onEvent?.(event)
    },
    showsProgress: host.reporter?.showsProgress ?? onEvent !== undefined
  }
  return { ...host, signal, reporter }
}

type OptionalCall = { [K in keyof CallOptions]: CallOptions[K] | undefined }

/**
 * Runs one call of a program. If it is cancelled, it rejects with the signal's reason. A listener that throws
 * cancels it too, because events also come from timers, where nobody could catch the error.
 */
export async function call<T>(
  host: BackupHost,
  options: OptionalCall,
  work: (context: Context) => Promise<T>
): Promise<T> {
  const { signal, reporter } = contextOf(host, options)
  const failed = new AbortController()
  const context = {
    ...host,
    signal: AbortSignal.any([signal, failed.signal]),
    reporter: abortingOnError(reporter, failed)
  }
  signal.throwIfAborted()
  try {
    const result = await work(context)
    failed.signal.throwIfAborted()
    return result
  } catch (error) {
    context.signal.throwIfAborted() // the failures of a cancelled call are its consequences
    throw error
  }
}

function abortingOnError(reporter: Reporter, failed: AbortController): Reporter {
  const guarded =
    <T>(listener: (value: T) => void) =>
    (value: T): void => {
      try {
        listener(value)
      } catch (error) {
        failed.abort(error)
      }
    }
  const { info, warn, emit, showsProgress } = reporter
  return { info: guarded(info), warn: guarded(warn), emit: guarded(emit), showsProgress }
}
