/**
 * Server of the first-start page, which runs before there is a node. The page shows the recovery phrase and
 * decides which network this machine trusts, so only one browser may use it: the first that presents the code
 * in the link. The server listens on loopback, takes requests only from its own page, and knows no other
 * token.
 */
import { hash, randomBytes, timingSafeEqual } from 'node:crypto'
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { FirstStartChoice, FirstStartDefaults, FirstStartState, FirstStartWarning } from '@cairn/blocks'
import { CairnError } from '@cairn/core'
import * as z from 'zod'
import { createHttpServer, listen, rejectMalformedRequests } from './http/listen.ts'
import { isFromLocalPage } from './http/local-authority.ts'
import { readJson } from './http/request-body.ts'
import {
  CONTENT_TYPES,
  mediaTypeOf,
  SAFE_HEADERS,
  sendError,
  sendJson,
  toCairnError
} from './http/streams.ts'
import { sendAsset } from './http/web-ui-assets.ts'

/** Too many to guess, so failed attempts need no limit. */
const CREDENTIAL_BYTES = 32
/** Limit on a request body, bytes. A pasted message with an invite of eight addresses has 2 kB. */
const BODY_BYTES_MAX = 64 * 1024
/** The wait for the browser's next request, ms. The same as the lifetime of a node's sign-in link. */
const IDLE_MS = 3_600_000
const KEEP_ALIVE_MS = 5_000

const ASSETS = new Map([
  ['/', 'first-start.html'],
  ...['first-start.js', 'first-start.css', 'icon.svg'].map((name) => [`/page/${name}`, name] as const)
])

const MACHINE = {
  name: z.string(),
  capacityBytes: z.int().min(0),
  startsAtLogin: z.boolean(),
  addsDesktopEntry: z.boolean()
}
const CHOICE = z.discriminatedUnion('type', [
  z.strictObject({ ...MACHINE, type: z.literal('join'), invite: z.string() }),
  z.strictObject({ ...MACHINE, type: z.literal('replace'), invite: z.string(), phrase: z.string() }),
  z.strictObject({ ...MACHINE, type: z.literal('found'), address: z.string() })
]) satisfies z.ZodType<FirstStartChoice>
const SIGN_IN = z.strictObject({ code: z.string() })

export interface FirstStartSteps {
  defaults: FirstStartDefaults
  /** Changes nothing. @throws CairnError if `start` would refuse the answers */
  check(choice: FirstStartChoice): Promise<void>
  /** Starts the node. After a failure it may be called again. */
  start(choice: FirstStartChoice): Promise<FirstStartWarning[]>
  /** A sign-in link to the web UI of the started node. */
  link(): Promise<string>
}

export interface FirstStartOptions {
  signal: AbortSignal
  onBug(error: unknown): void
  idleMs?: number
}

export interface FirstStartServer {
  /** The link for one browser. */
  url: string
  /** Whether the node has started. Resolves when the browser leaves or stays idle, and on the signal. */
  finished: Promise<boolean>
  /** Waits for a start that is under way. */
  close(): Promise<void>
}

export async function serveFirstStart(
  steps: FirstStartSteps,
  { signal, onBug, idleMs = IDLE_MS }: FirstStartOptions
): Promise<FirstStartServer> {
  const access = createAccess()
  const finished = Promise.withResolvers<boolean>()
  /** The start that is under way or has succeeded. */
  let attempt: Promise<FirstStartWarning[]> | undefined
  // The request that began a start gets its error.
  const outcome = async () => await attempt?.catch(() => undefined)
  const finish = async () => finished.resolve((await outcome()) !== undefined)

  const routes: Record<string, (body: unknown) => Promise<object>> = {
    '/first-start/state': async (): Promise<FirstStartState> => ({
      ...steps.defaults,
      warnings: await outcome()
    }),
    '/first-start/check': (body) => steps.check(parse(CHOICE, body)).then(() => ({})),
    async '/first-start/start'(body) {
      if (attempt !== undefined) throw new CairnError('LOCKED', 'Cairn is already being set up')
      attempt = steps.start(parse(CHOICE, body)).catch((error: unknown) => {
        attempt = undefined
        throw error
      })
      return { warnings: await attempt }
    },
    async '/first-start/finish'() {
      if ((await outcome()) === undefined) throw new CairnError('BAD_REQUEST', 'Cairn is not set up yet')
      const url = await steps.link()
      await finish()
      return { url }
    }
  }

  async function respond(req: IncomingMessage, res: ServerResponse): Promise<void> {
    for (const [name, value] of Object.entries(SAFE_HEADERS)) res.setHeader(name, value)
    const { method, url: path = '' } = req
    const asset = method === 'GET' ? ASSETS.get(path) : undefined
    if (asset !== undefined) return await sendAsset({ req, res }, { name: asset })
    if (!isFromLocalPage(req))
      throw new CairnError(
        'FORBIDDEN',
        'only the page that cairn open shows on this machine may set up Cairn'
      )
    if (method === 'POST' && path === '/first-start/sign-in')
      return sendJson(res, { token: access.signIn(parse(SIGN_IN, await bodyOf(req)).code) })
    access.check(req)
    idle.refresh()
    const route = method === 'POST' && Object.hasOwn(routes, path) ? routes[path] : undefined
    if (route === undefined) throw new CairnError('NOT_FOUND', 'the first-start page has no such route')
    sendJson(res, await route(await bodyOf(req)))
  }

  const server = createHttpServer({
    respond,
    respondWithError: (cause, _, res) =>
      sendError(res, signal.aborted ? cancelled() : toCairnError(cause, onBug)),
    onBug,
    keepAliveMs: KEEP_ALIVE_MS
  })
  rejectMalformedRequests(server)
  const { localUrl, close } = await listen(server, { host: '127.0.0.1', port: 0 })
  const idle = setTimeout(finish, idleMs)
  signal.addEventListener('abort', finish)
  if (signal.aborted) await finish()
  return {
    url: `${localUrl}/#sign-in=${access.code}`,
    finished: finished.promise,
    async close() {
      clearTimeout(idle)
      signal.removeEventListener('abort', finish)
      await close()
      await outcome()
    }
  }
}

const cancelled = () => new CairnError('BAD_REQUEST', 'the setup was cancelled; open Cairn again')

/** A single-use code, and the token that it is exchanged for. Other users can see a browser's arguments. */
function createAccess() {
  const [code, token] = [credential(), credential()]
  let isCodeUsed = false
  const refusal = () =>
    new CairnError('UNAUTHORIZED', 'this link was already used, or is not the one that Cairn opened', {
      hint: 'run cairn open for a new link'
    })
  return {
    code,
    signIn(presented: string): string {
      if (isCodeUsed || !isSame(presented, code)) throw refusal()
      isCodeUsed = true
      return token
    },
    check({ headers }: IncomingMessage): void {
      if (!isSame(headers.authorization ?? '', `Bearer ${token}`)) throw refusal()
    }
  }
}

const credential = (): string => randomBytes(CREDENTIAL_BYTES).toString('base64url')

function isSame(a: string, b: string): boolean {
  return timingSafeEqual(hash('sha256', a, 'buffer'), hash('sha256', b, 'buffer'))
}

/** A cross-site form cannot send JSON's content type. @throws BAD_REQUEST, TOO_LARGE */
async function bodyOf(req: IncomingMessage): Promise<unknown> {
  if (mediaTypeOf(req.headers['content-type']) === CONTENT_TYPES.json)
    return await readJson(req, BODY_BYTES_MAX)
  throw new CairnError('BAD_REQUEST', `the content type must be ${CONTENT_TYPES.json}`)
}

function parse<T>(schema: z.ZodType<T>, body: unknown): T {
  const { data, error } = schema.safeParse(body)
  if (error === undefined) return data
  const [{ path, message }] = error.issues as [z.core.$ZodIssue]
  throw new CairnError('BAD_REQUEST', `${path.join('.') || 'the body'}: ${message}`)
}
