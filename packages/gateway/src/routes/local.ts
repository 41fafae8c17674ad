/**
 * Routes to the files of this machine. They serve only the web UI of the same Cairn version, so they are
 * neither in the API's description nor part of its promise. The guard requires local authority for all of
 * them. All are POST, so that browsers send their Origin and no file name appears in a URL.
 */
import { LIFETIME_MAX_MS, MEMBER_LIMITS } from '@cairn/core'
import { flag, type NodeContext, routeBuilder, text } from '@cairn/node/routes'
import type { LocalCalls } from '@cairn/page'
import { LISTED_MAX } from '@cairn/page'
import * as z from 'zod'
import { tokenOf } from '../http/bearer-token.ts'
import { LOCAL_PREFIX, type LocalMachine, localKeyOf, noLocalAuthority } from '../http/local-authority.ts'
import type { ServerContext } from './route.ts'

/** Linux's PATH_MAX. */
const PATH_CHARS_MAX = 4_096
/** Enough for the most paths and patterns of a backup. */
const BODY_BYTES_MAX = 1024 * 1024

/** The most paths and patterns of a backup, and names in a path. */
const ITEMS_MAX = 256
/** The shortest interval of a schedule, ms, as in the CLI. */
const EVERY_MIN_MS = 1_000

const line = text
  .max(PATH_CHARS_MAX)
  .regex(/^[^\0]*$/, 'must not contain a null character')
  .regex(/\S/, 'must not be empty')
const entryName = text.max(PATH_CHARS_MAX).regex(/^(?!\.\.?$)[^/\0]+$/, 'must be the name of one entry')
const entryPath = z.array(entryName).max(ITEMS_MAX)
const selection = {
  paths: z.array(line).min(1).max(ITEMS_MAX),
  exclude: z.array(line).max(ITEMS_MAX).optional()
}
const source = { state: line, path: entryPath }
const nothing = z.strictObject({})
const named = z.strictObject({ name: line })
const identified = z.strictObject({ id: line })

/** The objects are strict, so a request cannot carry a field that a schedule has for commands. */
const REQUESTS: { [Name in keyof LocalCalls]: z.ZodType<LocalCalls[Name]['request']> } = {
  folders: z.strictObject({ path: line.optional() }),
  measure: z.strictObject({ ...selection, name: line.optional() }),
  exclusions: named.extend({ paths: selection.paths }),
  phrase: nothing,
  'confirm-phrase': nothing,
  'may-use-phrase': z.strictObject({ sample: z.strictObject({ plain: line, hidden: line }) }),
  'use-phrase': z.strictObject({ phrase: line }),
  computer: nothing,
  configure: z.strictObject({
    name: line.max(MEMBER_LIMITS.nameChars).exactOptional(),
    capacityBytes: z.int().min(0).exactOptional(),
    address: text.max(PATH_CHARS_MAX).exactOptional()
  }),
  activity: nothing,
  schedule: named.extend({
    ...selection,
    everyMs: z.int().min(EVERY_MIN_MS).max(LIFETIME_MAX_MS),
    at: z
      .strictObject({
        minutes: z
          .int()
          .min(0)
          .lt(24 * 60),
        timeZone: line
      })
      .optional(),
    isNew: flag
  }),
  unschedule: named,
  run: named.extend({ option: z.enum(['allow-shrink', 'no-cache']).optional() }),
  pause: named,
  cancel: named,
  'remove-damaged': nothing,
  redate: named,
  stored: nothing,
  removed: nothing,
  'bring-back': named,
  browse: z.strictObject({ ...source, limit: z.int().min(1).max(LISTED_MAX) }),
  search: named.extend({ text: line }),
  versions: named.extend({ path: entryPath }),
  destination: z.strictObject(source),
  restore: z.strictObject({ ...source, folder: line, leaf: entryName.optional(), replace: flag }),
  'stop-restore': identified,
  'dismiss-restore': identified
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
      machineOf({ server }).call(name, body as LocalCalls[Name]['request'], signal)
  })
}

export const LOCAL_ROUTES = [
  ...(Object.keys(REQUESTS) as (keyof LocalCalls)[]).map(routeOf),
  route('local-sign-out', `POST ${LOCAL_PREFIX}sign-out`, {
    summary: 'Revokes the local key of this request.',
    run: ({ server, req }) => machineOf({ server }).keys.revoke(localKeyOf(req), tokenOf(req) ?? '')
  })
]
