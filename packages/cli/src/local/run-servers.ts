/** The servers of a running node: HTTP API and web UI, files, links and S3. They share one certificate. */

import { isIP } from 'node:net'
import { inspect } from 'node:util'
import { createScheduler, needSecret, type Scheduler } from '@cairn/backup'
import { CairnError, isPersonal, omitUndefined } from '@cairn/core'
import type { Listening, ListenOptions, Serving, ServingFiles } from '@cairn/gateway'
import type { CairnNode } from '@cairn/node'
import type { Restart } from '../machine/corrections.ts'
import { safeProse } from '../output/format.ts'
import type { Output } from '../output/output.ts'
import type { S3Variables } from '../session/s3-variables.ts'
import { createSecret } from '../session/secret.ts'
import type { ServingPlan } from '../session/serving.ts'
import { openAccessLog } from './access-log.ts'
import { openLocalMachine } from './local-machine.ts'
import { type RunningS3, runS3 } from './run-s3.ts'
import { scheduleStatuses } from './schedule-status.ts'

/** The default HTTP port. No registered service uses it. */
export const HTTP_PORT = 7401

export interface ServersPlan extends ServingPlan {
  home: string
  /** Allow reads by CID without a token. */
  freeReads?: boolean
  s3StaleReads?: boolean
  s3Variables?: S3Variables
  /** Encrypt the uploads of the web UI, and the buckets that S3 clients create. */
  encrypt?: boolean
  /** Web origins that may call the node and read files by URL. */
  origin?: string[]
}

export interface Servers {
  api: Serving
  /** The web UI directs it. The caller runs it. */
  scheduler: Scheduler
  files?: ServingFiles | undefined
  links?: Listening | undefined
  s3?: RunningS3 | undefined
  /** The certificate at the start. */
  tls?: { fingerprint: string; certFile: string } | undefined
  close(): Promise<unknown>
}

/** Starts all servers or none. @throws CairnError PORT_IN_USE, BAD_CONFIG */
export async function runServers(
  node: CairnNode,
  plan: ServersPlan,
  { out, onStop, restart }: { out: Output; onStop: () => void; restart?: Restart }
): Promise<Servers> {
  const { serveNode } = await import('./node-imports.ts')
  const { home, host, port, hostname = [], origin: origins = [] } = plan
  const finished = new AbortController()
  const started: { close(): Promise<void> }[] = []
  const close = (): Promise<unknown> => {
    finished.abort()
    return Promise.all(started.map((server) => server.close()))
  }
  const track = <T extends (typeof started)[number]>(server: T): T => {
    started.push(server)
    return server
  }
  try {
    const { secure, names, tls } = await startTls(plan, out, finished.signal)
    const own = hostname.map((name) => (isIP(name) === 6 ? `[${name}]` : name))
    const onBug = (error: unknown): void => out.warn(`unexpected error: ${safeProse(inspect(error))}`)
    const common = { ...secure, hosts: [...own, ...names], origins, onBug }
    // A host name on a loopback address means a proxy, whose clients are not local.
    const { freeReads = common.hosts.length > 0 ? false : undefined } = plan
    const scheduler = createScheduler(home)
    const schedules = () => scheduleStatuses(home, scheduler)
    const { encrypt = isPersonal(node.network), s3Variables } = plan
    const provisioning =
      s3Variables &&
      (await import('./s3-provisioning.ts')).createProvisioning(node, s3Variables, {
        encrypt,
        warn: out.warn
      })
    const ready = provisioning?.ready
    const local = track(
      await openLocalMachine({ home, scheduler, out, restart, url: (): string => api.localUrl })
    )
    const options = {
      ...common,
      onStop,
      schedules,
      encrypt,
      local,
      ...omitUndefined({ host, freeReads, ready })
    }
    const api = track(
      await serveNode(node, { ...options, port: port ?? HTTP_PORT }).catch((error: unknown) => {
        if (port !== undefined || !CairnError.is(error, 'PORT_IN_USE')) throw error
        return serveNode(node, { ...options, port: 0 })
      })
    )
    const files =
      plan.files &&
      track(await (await import('@cairn/gateway')).serveFiles(node, { ...common, ...plan.files }))
    const links =
      plan.links &&
      track(await (await import('@cairn/gateway')).serveLinks(node, { ...common, ...plan.links }))
    if (plan.s3 !== true) return { api, scheduler, files, links, tls, close }
    const { s3Domain = [], s3Port, accessLog } = plan
    const createKey = async () =>
      encrypt ? await needSecret({ createSecret: () => createSecret(home), reporter: out }) : undefined
    // A replacement machine must stay without a key until `cairn key recover`.
    if (!isPersonal(node.network) || provisioning !== undefined) await createKey()
    const log = accessLog === undefined ? undefined : await openAccessLog(accessLog, out)
    const domains = [...s3Domain, ...hostname.filter((name) => isIP(name) === 0)]
    const details = omitUndefined({
      host,
      port: s3Port,
      ready,
      hostname: s3Domain[0] ?? common.hosts[0],
      apiHosts: () => [...names, ...origins],
      bucketDefaults: s3Variables?.defaults,
      beforeCreateBucket: createKey,
      onRequest: log?.add,
      trustedProxies: plan.trustedProxy,
      onBug,
      onUploadAborted: (text: string) => out.warn(safeProse(text))
    })
    const staleReads = plan.s3StaleReads === true
    const s3 = await runS3(node, { ...secure, ...details, encrypt, domains, staleReads }, provisioning)
    track({ close: () => s3.close().then(log?.flush) })
    return { api, scheduler, files, links, s3, tls, close }
  } catch (error) {
    await close()
    throw error
  }
}

interface StartedTls extends Pick<Servers, 'tls'> {
  secure: Pick<ListenOptions, 'tls'>
  /** The host names of a certificate that the user gave. */
  names: readonly string[]
}

async function startTls(plan: ServersPlan, log: Output, signal: AbortSignal): Promise<StartedTls> {
  const { home, tls, host, files, links, hostname = [], s3Domain = [] } = plan
  if (tls === undefined) return { secure: {}, names: [] }
  const { readCertificate, selfSignedFiles, watchCertificate } = await import('./certificate.ts')
  const buckets = [...s3Domain, ...hostname].filter((name) => isIP(name) === 0).map((name) => `*.${name}`)
  const configured = [
    ...hostname,
    ...s3Domain,
    ...buckets,
    host ?? [],
    files?.host ?? [],
    links?.host ?? []
  ].flat()
  const at = tls === 'self-signed' ? await selfSignedFiles(home, configured, log) : tls
  const first = await readCertificate(at)
  return {
    secure: { tls: watchCertificate(at, first, { log, signal }) },
    names: tls === 'self-signed' ? [] : first.hostnames.filter((name) => name !== 'localhost'),
    tls: { fingerprint: first.fingerprint, certFile: at.certFile }
  }
}
