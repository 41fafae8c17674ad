/**
 * API tokens in the credential store. An entry holds the token's hash, never its text. Any node can write
 * entries, so two MACs over the hash say what the entry itself cannot: which node issued the token, and under
 * which network secret.
 */
import { CairnError } from '@cairn/core'
import type { ListedToken, Principal } from '../api/access.ts'
import type { GetOptions } from '../api/buckets.ts'
import { createToken, idOf, isListed, macOf, type NewToken, tooMany } from '../home/access.ts'
import { CREDENTIALS_MAX, type CredentialStore } from './credential-store.ts'

/**
 * Prefix of the entries. A further scope can share it, because a node grants nothing for one that it does not
 * know. A field that narrows a scope needs another prefix, where earlier Cairn versions do not look.
 */
const ENTRY = '\0token1\0'

interface TokenEntry extends ListedToken {
  hash: string
  /** Under the full-access token of the node that issued it. */
  issuerMac?: string
  /** Under the network secret. A sign-in ends with that secret, or a thief could use it to get an invite. */
  secretMac: string
}

export interface SharedTokens {
  /** @param isOwn whether this node's own operator requests it @throws BAD_REQUEST, TOO_FEW_REPLICAS */
  add(request: NewToken & { signIn?: true }, isOwn: boolean): Promise<ListedToken & { token: string }>
  list(): Promise<ListedToken[]>
  remove(id: string): Promise<boolean>
  find(hash: string): Promise<Principal | undefined>
}

export interface SharedTokensOptions {
  store: CredentialStore
  ownToken: string
  /** The current network secret. */
  secret(): string
  now(): number
}

export function createSharedTokens({ store, ownToken, secret, now }: SharedTokensOptions): SharedTokens {
  const read = async (id: string, source?: GetOptions): Promise<TokenEntry | undefined> => {
    const bytes = await store.read(ENTRY + id, source)
    return bytes && (JSON.parse(Buffer.from(bytes).toString()) as TokenEntry)
  }
  const cache = store.cache(read)
  const readAll = async (): Promise<TokenEntry[]> => {
    const ids = (await store.entries(ENTRY)).map((entry) => entry.slice(ENTRY.length))
    return (await Promise.all(ids.map((id) => read(id)))).filter((entry) => entry !== undefined)
  }
  const isSignedOut = ({ may, hash, secretMac }: TokenEntry): boolean =>
    may.includes('all') && secretMac !== macOf(secret(), hash)
  /** Dead entries are deleted only at the limit, so that a wrong clock does not delete valid tokens. */
  const deadEntriesAtLimit = async (): Promise<string[]> => {
    if ((await store.entries(ENTRY)).length < CREDENTIALS_MAX) return []
    const dead = (await readAll()).filter((entry) => isSignedOut(entry) || !isListed(entry, now()))
    if (dead.length === 0) throw tooMany('tokens', CREDENTIALS_MAX)
    return dead.map(({ id }) => ENTRY + id)
  }
  return {
    async add({ signIn, ...request }, isOwn) {
      await store.create()
      const remove = await deadEntriesAtLimit()
      const { text, hash, token } = createToken(request, now())
      const listed = { ...token, ...(signIn && { signIn }) }
      const issuer = isOwn ? { issuerMac: macOf(ownToken, hash) } : {}
      const entry: TokenEntry = { ...listed, hash, ...issuer, secretMac: macOf(secret(), hash) }
      const [bytes, set] = [Buffer.from(JSON.stringify(entry)), [ENTRY + token.id]]
      try {
        await store.write({ bytes, createdMs: token.createdMs, set, remove, mustBeAbsent: set })
      } catch (cause) {
        if (!CairnError.is(cause, 'PRECONDITION_FAILED')) throw cause
        throw new CairnError('BUSY', 'the random id of the new token is in use', { cause, hint: 'try again' })
      }
      return { ...listed, token: text }
    },
    list: async () =>
      (await readAll()).filter((entry) => !isSignedOut(entry) && isListed(entry, now())).map(publicPartOf),
    remove: (id) => store.remove([ENTRY + id]).finally(() => cache.invalidate(id)),
    async find(hash) {
      const entry = await cache.find(idOf(hash))
      if (entry?.hash !== hash || isSignedOut(entry)) return undefined
      const isOwn = entry.issuerMac === macOf(ownToken, hash)
      return { ...publicPartOf(entry), ...(isOwn ? {} : { issuedElsewhere: true }) }
    }
  }
}

function publicPartOf({ hash, issuerMac, secretMac, ...token }: TokenEntry): ListedToken {
  return token
}
