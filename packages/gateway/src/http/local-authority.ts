/**
 * Local authority: the right to list this machine's folders, to back them up and to restore to its disks.
 * No token has it. A browser gets a local key for a sign-in code that `cairn open` has marked in the data
 * directory, and the key works only beside that sign-in's token, from the web UI, on this machine.
 */
import type { IncomingMessage } from 'node:http'
import { CairnError } from '@cairn/core'
import type { LocalCalls } from '@cairn/page'
import { hostName, isAddress, LOOPBACK, schemeOf } from './host.ts'
import { clientOf } from './proxies.ts'

/** The paths that need local authority. */
export const LOCAL_PREFIX = '/v1/local/'
/** No CORS preflight allows this header, so no page of another origin can send it. */
const KEY_HEADER = 'cairn-local-key'

export interface LocalKeys {
  /**
   * Consumes the marker of a sign-in code, and issues a key for its token. Undefined for an unmarked code.
   */
  issue(code: string, token: string): Promise<string | undefined>
  isValid(key: string, token: string): Promise<boolean>
  revoke(key: string, token: string): Promise<void>
}

export type LocalCallTable = {
  [Name in keyof LocalCalls]: (
    request: LocalCalls[Name]['request'],
    signal: AbortSignal
  ) => Promise<LocalCalls[Name]['response']>
}

/** What the program that runs a node offers to a browser on its machine. */
export interface LocalMachine {
  keys: LocalKeys
  call<Name extends keyof LocalCalls>(
    name: Name,
    request: LocalCalls[Name]['request'],
    signal: AbortSignal
  ): Promise<LocalCalls[Name]['response']>
}

/** Whether the web UI sent the request, in a browser on this machine. Allowed origins do not count. */
export function isFromLocalPage(req: IncomingMessage): boolean {
  const { headers, socket } = req
  const { address } = clientOf(req)
  const name = hostName(headers.host) ?? ''
  return (
    address !== undefined &&
    (socket.remoteAddress === socket.localAddress || address.startsWith('127.')) &&
    (LOOPBACK.includes(name) || isAddress(name)) &&
    headers.origin?.toLowerCase() === `${schemeOf(req)}://${headers.host?.toLowerCase()}`
  )
}

export const localKeyOf = ({ headers }: IncomingMessage): string => String(headers[KEY_HEADER] ?? '')

export function noLocalAuthority(): CairnError {
  return new CairnError('FORBIDDEN', "this browser is not signed in for the files of the node's machine", {
    hint: 'run cairn open on that machine, and use the browser there'
  })
}
