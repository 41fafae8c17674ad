/**
 * Discovery of a running `cairn testnet`, whatever its data directory. It serves its invite on an abstract
 * Unix socket. Such a socket is visible exactly where the testnet's loopback addresses are, and disappears
 * with its process, so no stale record remains after a crash.
 */
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { CairnError } from '@cairn/core'

/** Timeout of a request, ms. The testnet's process may be busy starting nodes. */
const ASK_MS = 15_000
/** Limit on an answer. An invite has under a thousand characters. */
const INVITE_CHARS_MAX = 4_096
/** Linux limits the name of a socket to 107 bytes. */
const NAME = /^[\w.-]{1,64}$/

/** `CAIRN_TESTNET` tells several testnets of one machine apart. @throws CairnError BAD_REQUEST */
export function testnetName(): string {
  const name = process.env.CAIRN_TESTNET || 'default'
  if (NAME.test(name)) return name
  throw new CairnError('BAD_REQUEST', `CAIRN_TESTNET is not a valid name: ${JSON.stringify(name)}`, {
    hint: 'use up to 64 letters, digits, _, - and .'
  })
}

const pathOf = (name: string): string => `\0cairn-testnet/${name}`

/** Serves the invite until the result is called. Undefined if another testnet has this name. */
export async function announceTestnet(name: string, invite: string): Promise<(() => void) | undefined> {
  const server = createServer((socket) => {
    socket.on('error', () => socket.destroy()).end(invite, () => socket.destroy())
  })
  try {
    await once(server.listen(pathOf(name)), 'listening')
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EADDRINUSE') return undefined
    throw error
  }
  return () => void server.close()
}

/**
 * The invite of the testnet on this machine. Undefined if none runs. @throws CairnError UNREACHABLE,
 * BAD_INVITE
 */
export async function findTestnet(name: string): Promise<string | undefined> {
  if (process.platform !== 'linux') return undefined
  let invite = ''
  try {
    const socket = connect({ path: pathOf(name), signal: AbortSignal.timeout(ASK_MS) }).setEncoding('utf8')
    for await (const text of socket) {
      invite += text
      if (invite.length > INVITE_CHARS_MAX) break
    }
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === 'ECONNREFUSED') return undefined
    throw new CairnError('UNREACHABLE', 'the testnet on this machine does not answer', {
      cause,
      hint: 'check the terminal in which cairn testnet runs, and try again'
    })
  }
  // Any local program can take the name, so it must not lead this node into a trusted or remote network.
  const { parseInvite } = await import('@cairn/node')
  const { isPublic, addresses } = parseInvite(invite)
  if (isPublic === true && addresses.every((address) => address.startsWith('/ip4/127.'))) return invite
  throw new CairnError('BAD_INVITE', 'the testnet on this machine is not a public network on loopback', {
    hint: 'another program uses its name; set CAIRN_TESTNET to a new name for both commands'
  })
}
