/**
 * Alert delivery by webhook, shell command, `sendmail` or the desktop. The alert text is always passed as
 * data, never as part of a command line or header.
 */
import { existsSync } from 'node:fs'
import type { Notice } from './alert-rules.ts'
import { notificationCommand } from './desktop-notification.ts'
import { runProgram } from './run-program.ts'
import { callWebhook } from './webhook.ts'

export interface Receivers {
  url?: string
  command?: string
  mail?: string
  desktop?: true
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
  { url, command, mail, desktop }: Receivers,
  mailers = SENDMAIL,
  limitMs = LIMIT_MS
): ((notice: AddressedNotice) => Promise<void>)[] {
  return [
    ...(url === undefined ? [] : [(notice: AddressedNotice) => post(url, notice)]),
    ...(command === undefined ? [] : [(notice: AddressedNotice) => give(command, notice, limitMs)]),
    ...(mail === undefined ? [] : [(notice: AddressedNotice) => send(mail, notice, mailers)]),
    ...(desktop === undefined ? [] : [show])
  ]
}

function post(url: string, notice: AddressedNotice): Promise<void> {
  const headers = { 'content-type': 'application/json' }
  return callWebhook(url, { method: 'POST', headers, body: JSON.stringify(notice) })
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
  await runProgram(command, [], { limitMs, input: `${text}\n`, shell: true, env })
}

async function send(mail: string, notice: AddressedNotice, mailers: readonly string[]): Promise<void> {
  const program = mailers.find((path) => existsSync(path)) ?? 'sendmail'
  await runProgram(program, ['-i', '--', mail], { limitMs: LIMIT_MS, input: mailText(mail, notice) })
}

async function show({ text }: AddressedNotice): Promise<void> {
  const { program, args, env } = notificationCommand(text)
  await runProgram(program, args, { limitMs: LIMIT_MS, env })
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
