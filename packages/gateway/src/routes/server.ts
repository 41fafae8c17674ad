/** Routes about the server itself: the web UI, health checks, the API's description, and metrics. */

import { CairnError } from '@cairn/core'
import { flag, number, text } from '@cairn/node/routes'
import * as z from 'zod'
import { sendBody } from '../http/streams.ts'
import { METRICS_TYPE } from './metrics-format.ts'
import { describeApi } from './openapi.ts'
import { jsonRoute, streamRoute } from './route.ts'
import { sendPage } from './web-ui.ts'

export const SERVER_ROUTES = [
  // A browser gets the web UI here instead.
  jsonRoute('hint', 'GET /', {
    summary: 'Identifies this server.',
    access: 'open',
    response: z.object({ cairn: text, name: text, api: text, docs: text, hint: text }),
    run: ({ node }) => ({
      cairn: node.version,
      name: node.name,
      api: '/v1/node',
      docs: '/v1/docs',
      hint: 'this is the HTTP API of a Cairn node; `cairn status` shows its health'
    })
  }),
  streamRoute('page', 'GET /page/:file', {
    summary: 'Assets of the web UI, which is served at /.',
    access: 'open',
    response: { contentType: 'text/html' },
    run: (request) => sendPage(request, request.params.file)
  }),
  jsonRoute('upload-settings', 'GET /v1/upload-settings', {
    summary: 'Whether the web UI must encrypt what it stores through this node.',
    access: 'read',
    scopes: ['any'],
    response: z.object({ encrypt: flag }),
    run: ({ server }) => ({ encrypt: server.encryptsUploads })
  }),
  jsonRoute('healthz', 'GET /healthz', {
    summary: 'Liveness check.',
    access: 'open',
    response: z.object({ ok: flag }),
    run: () => ({ ok: true })
  }),
  jsonRoute('readyz', 'GET /readyz', {
    summary: 'Readiness check: 503 while this node cannot reach a quorum.',
    access: 'open',
    response: z.object({ ok: flag }),
    run: ({ server }) => server.readiness().then(() => ({ ok: true }))
  }),
  jsonRoute('openapi', 'GET /openapi.json', {
    summary: 'This description as OpenAPI.',
    access: 'open',
    response: z.looseObject({}),
    run: ({ node, server }) => describeApi(server.routes, node.version)
  }),
  streamRoute('docs', 'GET /v1/docs', {
    summary: 'This description as HTML.',
    access: 'open',
    response: { contentType: 'text/html' },
    async run({ node, server, res }) {
      const { PAGE_POLICY, pageOf } = await import('./openapi-html.ts') // on demand, for a faster start
      res.setHeader('content-security-policy', PAGE_POLICY)
      sendBody(res, 200, 'text/html; charset=utf-8', pageOf(describeApi(server.routes, node.version)))
    }
  }),
  streamRoute('metrics', 'GET /metrics', {
    summary: 'Prometheus metrics.',
    access: 'read',
    response: { contentType: 'text/plain' },
    run: async ({ server, res }) => sendBody(res, 200, METRICS_TYPE, await server.metrics.text())
  }),
  jsonRoute('history', 'GET /v1/history', {
    summary: "Reports this node's disk usage and requests for each minute of the last day.",
    access: 'read',
    response: z.object({
      samples: z.array(z.object({ agoMs: number, diskBytes: number, requests: number }))
    }),
    run: ({ server }) => ({ samples: server.history.samples() })
  }),
  jsonRoute('backup-schedules', 'GET /v1/backup-schedules', {
    summary: 'Lists the backups that this node runs on a schedule.',
    scopes: ['read'],
    response: z.object({
      schedules: z.array(
        z.object({
          name: text.describe('encrypted, unless this node has issued the token with full access'),
          everyMs: number,
          successMs: number.optional(),
          failures: number,
          isOverdue: flag,
          isPaused: flag.optional(),
          isRunning: flag.optional(),
          problems: z.array(text).optional()
        })
      )
    }),
    async run({ principal, server }) {
      const schedules = await server.schedules()
      if (schedules === undefined) {
        throw new CairnError('BAD_CONFIG', 'a schedule file is unreadable, so its backup does not run', {
          hint: 'cairn backup ls on this node names the file'
        })
      }
      // Every reader needs the outcomes for its verdict. The names and the problems reveal what is encrypted.
      const isOperator = principal?.may.includes('all') === true && !principal.issuedElsewhere
      return {
        schedules: schedules.map(({ name, encryptedName = name, problems, ...outcome }) =>
          isOperator ? { ...outcome, name, problems } : { ...outcome, name: encryptedName }
        )
      }
    }
  })
]
