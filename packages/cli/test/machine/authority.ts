// limit: 120 s
/** Only the sign-in of `cairn open`, in the web UI on this machine, reaches the machine's files. */
import { once } from 'node:events'
import { mkdir, readdir, rm, utimes, writeFile } from 'node:fs/promises'
import { type IncomingMessage, request } from 'node:http'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { createClient } from '@cairn/client'
import { isFromLocalPage, LOCAL_ROUTES } from '@cairn/gateway/local'
import { createNode } from '@cairn/node'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { runServers } from '../../src/local/run-servers.ts'
import type { Output } from '../../src/output/output.ts'
import { writeRunning } from '../../src/session/home.ts'
import { grantLocalAuthority } from '../../src/session/local-sign-in.ts'
import { inTempFolder } from '../support/run.ts'

type Headers = Record<string, string>
const ALLOWED_ORIGIN = 'https://app.example'

async function post(url: string, headers: Headers, body: object = {}) {
  const sent = request(url, { method: 'POST', headers: { 'content-type': 'application/json', ...headers } })
  const [response] = (await once(sent.end(JSON.stringify(body)), 'response')) as [IncomingMessage]
  return { status: response.statusCode, body: (await json(response)) as Record<string, string> }
}

/** A node of a private network, with its servers. */
async function serve(home: string, invite?: string) {
  const how = invite === undefined ? { create: { open: false, replicas: 1 } } : { join: invite }
  const node = await createNode({ home: ':memory:', ...how, local: true, listen: ['/ip4/127.0.0.1/tcp/0'] })
  await mkdir(home)
  const plan = { home, port: 0, hostname: ['nas.test'], origin: [ALLOWED_ORIGIN, 'null'] }
  const servers = await runServers(node, plan, { out: console as unknown as Output, onStop() {} })
  const url = servers.api.localUrl
  await writeRunning(home, { pid: process.pid, url, addresses: [] })
  const client = createClient({ url, token: node.token })
  /** The headers with which the web UI calls after it has used a link. */
  const signIn = async (link: string, headers: Headers = { origin: url }): Promise<Headers> => {
    const { body } = await post(`${url}/v1/sign-in`, headers, { code: link.split('#sign-in=')[1] })
    assert.type(body.token, 'string')
    return { origin: url, authorization: `Bearer ${body.token}`, 'cairn-local-key': body.localKey ?? '' }
  }
  const open = async (): Promise<string> => {
    const link = await client.admin.page()
    await grantLocalAuthority(home, link, assert.unreachable)
    return link
  }
  return { node, url, client, signIn, open, stop: () => servers.close().then(() => node.stop()) }
}

test('every local route refuses all but the sign-in of cairn open on this machine', () =>
  inTempFolder(async (folder) => {
    const [home, otherHome] = [join(folder, 'own'), join(folder, 'other')]
    const own = await serve(home)
    const other = await serve(otherHome, own.node.invite())
    const { url, node } = own
    const isRefused = async (why: string, headers: Headers, status = 403): Promise<void> => {
      for (const { path } of LOCAL_ROUTES)
        assert.is((await post(url + path, headers)).status, status, `${why}: ${path}`)
    }
    const list = (headers: Headers, path = folder) => post(`${url}/v1/local/folders`, headers, { path })
    try {
      const local = await own.signIn(await own.open())
      const name = '<img src=x onerror=alert(1)>'
      await mkdir(join(folder, name))
      await writeFile(join(folder, 'file'), '')
      const folders = [name, 'other', 'own'].map((one) => ({ name: one, path: join(folder, one) }))
      assert.equal((await list(local)).body.folders, folders)
      for (const path of ['relative', join(folder, 'absent'), join(folder, 'file'), '/\0'])
        assert.is((await list(local, path)).status, 400, path)

      const { authorization: _, ...withoutToken } = local
      await isRefused('no token', withoutToken, 401)
      await isRefused('no key', { ...local, 'cairn-local-key': '' })
      await isRefused('the full-access token', { origin: url, authorization: `Bearer ${node.token}` })
      await isRefused('the key beside another token', { ...local, authorization: `Bearer ${node.token}` })
      const { token } = await node.access.tokens.add({ may: ['read', 'put'] })
      await isRefused('a restricted token', { ...local, authorization: `Bearer ${token}` })
      await isRefused('a link that a token has made', await own.signIn(await own.client.admin.page()))
      await isRefused('cairn open on another node', await own.signIn(await other.open()))
      const elsewhere = await other.signIn(await other.open())
      await isRefused('the local key of another node', { ...elsewhere, origin: url })
      const foreignLink = await own.client.admin.page()
      await grantLocalAuthority(otherHome, foreignLink, assert.unreachable)
      await isRefused('cairn open --node', await own.signIn(foreignLink))

      const { origin: __, ...withoutOrigin } = local
      await isRefused('a program', withoutOrigin)
      const named = `nas.test:${new URL(url).port}`
      const places: Record<string, Headers> = {
        'an allowed origin': { origin: ALLOWED_ORIGIN },
        'a stored page': { origin: 'null' },
        'a proxy': { origin: url, 'x-forwarded-for': '192.0.2.1' },
        'a host name': { origin: `http://${named}`, host: named }
      }
      for (const [why, headers] of Object.entries(places)) {
        await isRefused(why, { ...local, ...headers })
        await isRefused(`a link used by ${why}`, await own.signIn(await own.open(), headers))
      }

      const leaving = await own.signIn(await own.open())
      assert.is((await post(`${url}/v1/local/sign-out`, leaving)).status, 200)
      await isRefused('after signing out', leaving)
      assert.is((await list(local)).status, 200)
      const longAgo = new Date(Date.now() - 31 * 86_400_000)
      for (const file of await readdir(join(home, 'sign-ins')))
        await utimes(join(home, 'sign-ins', file), longAgo, longAgo)
      await isRefused('after 31 days', local)
      const revoked = await own.signIn(await own.open())
      const reply = await fetch(`${url}/v1/token`, { headers: revoked })
      await own.client.admin.tokens.rm(((await reply.json()) as { id: string }).id)
      await isRefused('a revoked sign-in', revoked, 401)

      await rm(join(home, 'sign-ins'), { recursive: true })
      await writeFile(join(home, 'sign-ins'), '')
      const [link, warnings] = [await own.client.admin.page(), [] as string[]]
      await grantLocalAuthority(home, link, (text) => warnings.push(text))
      assert.match(warnings.join(), /cannot back up or restore/)
      assert.is((await own.signIn(link))['cairn-local-key'], '', 'a sign-in without a writable directory')
    } finally {
      await other.stop()
      await own.stop()
    }
  }))

test('a request from another machine is not local, whatever its headers say', () => {
  const headers = { host: '127.0.0.1:7401', origin: 'http://127.0.0.1:7401' }
  const from = (remoteAddress: string | undefined) =>
    isFromLocalPage({ headers, socket: { remoteAddress, localAddress: '192.0.2.1' } } as IncomingMessage)
  assert.equal(['192.0.2.1', '192.0.2.2', '::ffff:192.0.2.2', undefined].map(from), [
    true,
    false,
    false,
    false
  ])
})

test.run()
