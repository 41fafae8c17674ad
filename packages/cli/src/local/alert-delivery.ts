/**
 * Alert delivery by webhook, shell command or `sendmail`. The alert text is always passed as data, never as
 * part of a command line or header.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { unescape as percentDecode } from 'node:querystring'
import { CairnError } from '@cairn/core'
import type { Notice } from './alert-rules.ts'

export interface Receivers {
  url?: string
  command?: string
  mail?: string
}

export interface AddressedNotice extends Notice {
  node: string
  atMs: number
}

/** Timeout of one delivery, ms. */
const LIMIT_MS = 30_000
/** Where `sendmail` is on systems that leave it out of the PATH of users. */
const SENDMAIL = ['/usr/sbin/sendmail', '/usr/lib/sendmail']

/** One function per receiver, so that a failing receiver does not block the others. */
export function deliveries(
  { url, command, mail }: Receivers,
  mailers = SENDMAIL,
  limitMs = LIMIT_MS
): ((notice: AddressedNotice) => Promise<void>)[] {
  return [
    ...(url === undefined ? [] : [(notice: AddressedNotice) => post(url, notice)]),
    ...(command === undefined ? [] : [(notice: AddressedNotice) => give(command, notice, limitMs)]),
    ...(mail === undefined ? [] : [(notice: AddressedNotice) => send(mail, notice, mailers)])
  ]
}

async function post(url: string, notice: AddressedNotice): Promise<void> {
  // `fetch` refuses a URL with credentials, and would repeat the password in its error.
  const target = new URL(url)
  const credentials = Buffer.from(percentDecode(`${target.username}:${target.password}`))
  const auth = credentials.length > 1 ? { authorization: `Basic ${credentials.toString('base64')}` } : {}
  target.username = target.password = ''
  const response = await fetch(target, {
    method: 'POST',
    headers: { 'content-type': 'application/json', ...auth },
    body: JSON.stringify(notice),
    redirect: 'error',
    signal: AbortSignal.timeout(LIMIT_MS)
  })
  await response.body?.cancel()
  if (!response.ok) throw new CairnError('UNREACHABLE', `${new URL(url).host} answered ${response.status}`)
}

/** Runs the user's command in their shell, with the text on stdin and in environment variables. */
async function give(
  command: string,
  { node, about, isOver, text }: AddressedNotice,
  limitMs: number
): Promise<void> {
  const env = {
    CAIRN_NOTICE: text,
    CAIRN_NOTICE_ABOUT: about,
    CAIRN_NOTICE_OVER: isOver ? '1' : '',
    CAIRN_NODE_NAME: node
  }
  await run(command, [], `${text}\n`, { limitMs, shell: true, env: { ...process.env, ...env } })
}

async function send(mail: string, notice: AddressedNotice, mailers: readonly string[]): Promise<void> {
  const program = mailers.find((path) => existsSync(path)) ?? 'sendmail'
  await run(program, ['-i', '--', mail], mailText(mail, notice))
}

/** RFC 5322, its subject and text encoded so that names of any language arrive (RFC 2047). */
export function mailText(to: string, { node, text, atMs }: AddressedNotice): string {
  const subject = Buffer.from(`Cairn on ${node}`).toString('base64')
  const body = Buffer.from(`${text}\n\nMore: cairn status\n`).toString('base64')
  return [
    `To: ${to.replace(/[\r\n]/g, '')}`,
    `Subject: =?utf-8?B?${subject}?=`,
    `Date: ${new Date(atMs).toUTCString().replace('GMT', '+0000')}`,
    'MIME-Version: 1.0',
    'Content-Type: text/plain; charset=utf-8',
    'Content-Transfer-Encoding: base64',
    '',
    ...(body.match(/.{1,76}/g) ?? []),
    ''
  ].join('\n')
}

async function run(
  program: string,
  args: string[],
  input: string,
  { limitMs = LIMIT_MS, ...options }: { limitMs?: number; shell?: boolean; env?: NodeJS.ProcessEnv } = {}
): Promise<void> {
  // In a process group of its own, so that the timeout stops every process of a pipeline.
  const detached = process.platform !== 'win32'
  const child = spawn(program, args, { ...options, detached, stdio: ['pipe', 'ignore', 'pipe'] })
  let stderr = ''
  child.stderr.setEncoding('utf8').on('data', (text: string) => {
    stderr = (stderr + text).slice(-500)
  })
  child.stdin.on('error', () => {}) // a child may exit without reading its input
  child.stdin.end(input)
  const timer = setTimeout(() => {
    stderr = `no result within ${limitMs / 1_000} s`
    child.stderr.destroy()
    try {
      process.kill(detached ? -(child.pid as number) : (child.pid as number), 'SIGKILL')
    } catch {
      // it has just exited
    }
  }, limitMs)
  const [code, signal] = await once(child, 'close').finally(() => clearTimeout(timer))
  if (code !== 0) throw new CairnError('INTERNAL', `${program} failed (${code ?? signal}): ${stderr.trim()}`)
}
