/**
 * Sign-ins that are valid on this node only: all of them where nodes share no tokens, and otherwise those
 * that the shared tokens cannot take. The operator needs the web UI most when something is broken, so a new
 * one needs no quorum, no disk space and no right clock. Without the last two, it ends when the node stops.
 */
import { CairnError } from '@cairn/core'
import type { ListedToken } from '../api/access.ts'
import { serialQueue } from '../base/serial-queue.ts'
import { createToken, isListed, macOf, type SavedSignIn, type SignInFile } from '../home/access.ts'

/** The token of a browser. Its lifetime is a guess, and that of most web sessions. */
export const SIGN_IN = {
  may: ['all'],
  label: 'web UI sign-in',
  lifetimeMs: 30 * 86_400_000,
  signIn: true
} as const
/** Each `cairn open` makes one. Beyond this limit the oldest ends. */
const SIGN_INS_MAX = 100

export interface LocalSignIns {
  /** Returns the token. */
  add(clock: { isRight: boolean }): Promise<string>
  find(hash: string): ListedToken | undefined
  list(): ListedToken[]
  /** Returns false if there is none. If this throws, the sign-in has ended only until a restart. */
  remove(id: string): Promise<boolean>
}

interface Options {
  file: SignInFile | undefined
  /** A sign-in ends when this changes. */
  key(): string
  now(): number
}

/** One that was made under a wrong clock has a deadline on the monotonic clock instead of an expiry. */
type Entry = SavedSignIn & { deadlineMs?: number }

export function createLocalSignIns({ file, key, now }: Options): LocalSignIns {
  let entries: readonly Entry[] = file?.saved ?? []
  /** The ids in the file. */
  let savedIds = entries.map(({ id }) => id)
  const serialize = serialQueue()
  const save = (): Promise<void> =>
    serialize(async () => {
      const lasting = entries.filter(({ deadlineMs }) => deadlineMs === undefined)
      await file?.save(lasting)
      savedIds = lasting.map(({ id }) => id)
    })
  const isValid = ({ hash, mac, deadlineMs = Infinity }: Entry): boolean =>
    mac === macOf(key(), hash) && performance.now() < deadlineMs
  return {
    async add({ isRight }) {
      const { text, hash, token } = createToken(SIGN_IN, now())
      const { id, createdMs, expiresMs } = token
      const end = isRight ? { expiresMs } : { deadlineMs: performance.now() + SIGN_IN.lifetimeMs }
      entries = [...entries, { id, hash, mac: macOf(key(), hash), createdMs, ...end }].slice(-SIGN_INS_MAX)
      await save().catch((error: NodeJS.ErrnoException) => {
        // The status reports a full or failed disk, and the sign-in is needed to see it.
        if (!CairnError.is(error) && error.syscall === undefined) throw error
      })
      return text
    },
    find(hash) {
      const entry = entries.find((one) => one.hash === hash)
      return entry && isValid(entry) ? tokenOf(entry) : undefined
    },
    list: () =>
      entries
        .filter(isValid)
        .map(tokenOf)
        .filter((token) => isListed(token, now())),
    async remove(id) {
      const exists = entries.some((entry) => entry.id === id)
      entries = entries.filter((entry) => entry.id !== id)
      const isSaved = await serialize(async () => savedIds.includes(id))
      if (isSaved) await save()
      return exists || isSaved
    }
  }
}

function tokenOf({ id, createdMs, expiresMs }: Entry): ListedToken {
  const { may, label, signIn } = SIGN_IN
  return { id, may, label, signIn, local: true, createdMs, ...(expiresMs !== undefined && { expiresMs }) }
}
