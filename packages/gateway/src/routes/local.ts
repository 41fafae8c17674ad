/**
 * Routes to the files of this machine. They serve only the web UI of the same release, so they are neither
 * in the API's description nor part of its promise. The guard requires local authority for all of them.
 * All are POST, so that browsers send their Origin and no file name appears in a URL.
 */
import { type NodeContext, routeBuilder, text } from '@cairn/node/routes'
import type { LocalCalls } from '@cairn/page/internal'
import * as z from 'zod'
import { tokenOf } from '../http/bearer-token.ts'
import { LOCAL_PREFIX, type LocalMachine, localKeyOf, noLocalAuthority } from '../http/local-authority.ts'
import type { ServerContext } from './route.ts'

/** Linux's PATH_MAX. */
const PATH_CHARS_MAX = 4_096
/** Enough for the most paths and patterns of a backup. */
const BODY_BYTES_MAX = 1024 * 1024

const path = text
  .min(1)
  .max(PATH_CHARS_MAX)
  .regex(/^[^\0]*$/, 'must not contain a null character')

/** The objects are strict, so a request cannot carry a field that a schedule has for commands. */
const REQUESTS: { [Name in keyof LocalCalls]: z.ZodType<LocalCalls[Name]['request']> } = {
  folders: z.strictObject({ path: path.optional() })
}

const route = routeBuilder<ServerContext & NodeContext>('json')

function machineOf({ server }: Pick<ServerContext, 'server'>): LocalMachine {
  if (server.local === undefined) throw noLocalAuthority()
  return server.local
}

function routeOf<Name extends keyof LocalCalls>(name: Name) {
  return route(`local-${name}`, `POST ${LOCAL_PREFIX}${name as string}`, {
    summary: name,
    body: REQUESTS[name] as z.ZodType,
    bodyBytesMax: BODY_BYTES_MAX,
    run: ({ server, body, work: { signal = new AbortController().signal } }) =>
      machineOf({ server }).calls[name](body as LocalCalls[Name]['request'], signal)
  })
}

export const LOCAL_ROUTES = [
  ...(Object.keys(REQUESTS) as (keyof LocalCalls)[]).map(routeOf),
  route('local-sign-out', `POST ${LOCAL_PREFIX}sign-out`, {
    summary: 'Revokes the local key of this request.',
    run: ({ server, req }) => machineOf({ server }).keys.revoke(localKeyOf(req), tokenOf(req) ?? '')
  })
]
