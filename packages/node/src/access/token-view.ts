/**
 * The synchronous token API of an embedded node, `node.access.tokens`. Shared tokens need a quorum read, so
 * it serves them from a copy in memory. Changes through this node apply at once, and others within a refresh.
 * Until its first use, the copy is read again only after a change, or if the node could miss a revocation.
 */
import { setTimeout as wait } from 'node:timers/promises'
import type { Access, AccessToken, CredentialRegistry, ListedToken } from '../api/access.ts'
import { hashOf, isListed } from '../home/access.ts'
import type { SharedAccess } from './registry.ts'
import { createSharedTokens } from './shared-tokens.ts'

/** The same as that of the credential store, so that a revocation takes no longer here, ms. */
const REFRESH_MS = 5_000
/** A node without a quorum must start too, so it waits only this long for the first copy, ms. */
const FIRST_COPY_MS = 2_000

export interface VersionedAccess extends SharedAccess {
  /** Changes with the credentials. Undefined unless this node votes on them and sees all voters online. */
  localVersion(): string | undefined
}

export interface TokenViewOptions {
  access: Access
  credentials: CredentialRegistry
  shared: VersionedAccess | undefined
  ownToken: string
  closed: Promise<unknown>
  refreshMs?: number
}

const starters = new WeakMap<Access, () => Promise<void>>()

/** Includes the shared tokens in `access.tokens` until the node stops. A daemon does without. */
export async function followSharedTokens({ access }: { access: Access }): Promise<void> {
  await starters.get(access)?.()
}

export function withTokenView(options: TokenViewOptions): Pick<TokenViewOptions, 'access' | 'credentials'> {
  const { access, credentials, shared, ownToken, closed, refreshMs = REFRESH_MS } = options
  if (shared === undefined) return { access, credentials }
  const source = createSharedTokens({ ...shared, ownToken, now: Date.now })
  /** By hash. Undefined unless the tokens are followed. */
  let copy: Map<string, ListedToken> | undefined
  /** The changes through this node since the last refresh began, which that refresh may have missed. */
  let changes: ((tokens: Map<string, ListedToken>) => void)[] = []
  const apply = (change: (typeof changes)[number]): void => {
    if (copy === undefined) return
    change(copy)
    changes.push(change)
  }
  let isUsed = false
  /** The local version at which the last refresh began. Undefined unless that refresh succeeded. */
  let copied: { version: string | undefined } | undefined
  const isDue = (version: string | undefined): boolean => {
    if (isUsed || copied === undefined || copied.version !== version) return true
    return version === undefined && [...(copy?.values() ?? [])].some(isRestricted)
  }
  const useCopy = (): typeof copy => {
    isUsed = true
    return copy
  }
  const refresh = async (): Promise<void> => {
    const version = shared.localVersion()
    changes = []
    if (!isDue(version)) return
    copied = undefined
    try {
      copy = await source.byHash(copy ?? new Map())
      for (const change of changes) change(copy)
      copied = { version }
    } catch {
      // As for requests: known tokens stay valid until the node may have missed a revocation for too long.
      await shared.store.confirm().catch(() => copy?.clear())
    }
  }
  const follow = async (): Promise<void> => {
    if (copy !== undefined) return
    copy = new Map()
    const stopped = new AbortController()
    void closed.then(() => stopped.abort())
    const pause = (ms: number) => wait(ms, true, { signal: stopped.signal }).catch(() => false)
    const first = refresh()
    void first.then(async () => {
      while (await pause(refreshMs)) await refresh()
    })
    await Promise.race([first, pause(FIRST_COPY_MS)])
  }
  const addToken: CredentialRegistry['addToken'] = async (request, by) => {
    const created = await credentials.addToken(request, by)
    const { token: text, ...token } = created
    if (!token.local) apply((tokens) => tokens.set(hashOf(text), token))
    return created
  }
  const removeToken = async (id: string): Promise<boolean> => {
    const existed = await credentials.removeToken(id)
    apply((tokens) => {
      for (const [hash, token] of tokens) if (token.id === id) tokens.delete(hash)
    })
    return existed
  }
  const view: Access = {
    origins: access.origins,
    tokens: {
      add: access.tokens.add,
      remove: removeToken,
      list: () =>
        [...access.tokens.list(), ...(useCopy()?.values() ?? [])]
          .filter(isRestricted)
          .filter((token) => isListed(token, Date.now()))
          .sort((a, b) => a.createdMs - b.createdMs),
      find: (text) => access.tokens.find(text) ?? [useCopy()?.get(hashOf(text))].find(isRestricted)
    }
  }
  starters.set(view, follow)
  return { access: view, credentials: { ...credentials, addToken, removeToken } }
}

function isRestricted(token: ListedToken | undefined): token is AccessToken {
  return token !== undefined && !token.may.includes('all')
}
