/**
 * Every bearer token that a node accepts, in the order of the lookup: its own full-access token, its local
 * tokens and its local sign-ins, which need no other node; then, in a private network, those of the members
 * and the shared tokens.
 */
import { timingSafeEqual } from 'node:crypto'
import { CairnError } from '@cairn/core'
import type { Access, CredentialRegistry, ListedToken, Principal } from '../api/access.ts'
import type { NodeClock } from '../api/node.ts'
import { hashOf, type SignInFile, TOKEN_PREFIX } from '../home/access.ts'
import type { AccessSync } from './access-sync.ts'
import type { CredentialStore } from './credential-store.ts'
import { createLastUses } from './last-use.ts'
import { createLocalSignIns, SIGN_IN } from './local-sign-ins.ts'
import { createSharedTokens } from './shared-tokens.ts'
import { createSignInCodes, type SignInCodes } from './sign-in-codes.ts'

/** What a private network adds to a node's own tokens. */
export interface SharedAccess {
  store: CredentialStore
  /** The current network secret. */
  secret(): string
  /** Lets the other nodes use these codes. The result uses a code of theirs, and says if it was valid. */
  shareCodes(codes: SignInCodes): (code: string) => Promise<boolean>
}

export interface RegistryOptions {
  token: string
  access: Pick<Access, 'tokens'>
  /** Without it, local sign-ins end with the process. */
  signInFile?: SignInFile
  sync?: Omit<AccessSync, 'stop'>
  shared?: SharedAccess | undefined
  now?: () => number
  /** Without it, `now` is trusted. */
  clock?: Pick<NodeClock, 'check'>
}

export function createCredentialRegistry(options: RegistryOptions): CredentialRegistry {
  const { token: ownToken, access, signInFile, sync, shared, clock, now = () => Date.now() } = options
  const lastUses = sync?.lastUses ?? createLastUses([], now)
  const tokens = shared && createSharedTokens({ ...shared, ownToken, now })
  // As a shared sign-in does, a local one ends with the network secret.
  const signIns = createLocalSignIns({
    file: signInFile,
    key: () => ownToken + (shared?.secret() ?? ''),
    now
  })
  const codes = createSignInCodes(() => shared?.secret())
  const useForeignCode = shared?.shareCodes(codes)
  const ownHash = Buffer.from(hashOf(ownToken))

  const find = async (text: string): Promise<Principal | undefined> => {
    // Comparing hashes keeps the token's content and length out of the timing.
    const hash = hashOf(text)
    if (timingSafeEqual(Buffer.from(hash), ownHash)) return { may: ['all'] }
    const local = access.tokens.find(text) ?? signIns.find(hash)
    if (local !== undefined) return { ...local, local: true }
    if (sync?.isMemberToken(hash)) {
      await shared?.store.confirm()
      return { may: ['all'], issuedElsewhere: true }
    }
    return text.startsWith(TOKEN_PREFIX) ? await tokens?.find(hash) : undefined
  }
  const withLastUse: CredentialRegistry['withLastUse'] = async (credentials) => {
    if (credentials.length > 0) await sync?.exchange()
    return credentials.map((credential) => {
      const lastUsedMs = lastUses.of(credential)
      return lastUsedMs === undefined ? credential : { ...credential, lastUsedMs }
    })
  }
  return {
    withLastUse,
    recordUse: lastUses.record,
    async authenticate(text) {
      const principal = await find(text).catch(explainNoQuorum('this node cannot check the token', OWN_TOKEN))
      if (principal?.expiresMs !== undefined && principal.expiresMs <= now()) throw expired(principal)
      if (principal?.expiresMs !== undefined) await clock?.check('tell whether the token has expired')
      if (principal?.id !== undefined) lastUses.record(principal.id)
      return principal
    },
    async addToken({ local, ...request }, by) {
      if (request.lifetimeMs !== undefined) await clock?.check('issue a token that expires')
      if (tokens === undefined || local) return { ...(await access.tokens.add(request)), local: true }
      return await tokens
        .add(request, !by?.issuedElsewhere)
        .catch(explainNoQuorum('no token was issued', LOCAL))
    },
    async listTokens({ local } = {}) {
      const own = access.tokens.list().map((token): ListedToken => ({ ...token, local: true }))
      const others = local ? [] : await tokens?.list().catch(explainNoQuorum('cannot list the tokens', LOCAL))
      return await withLastUse(
        [...own, ...signIns.list(), ...(others ?? [])].sort((a, b) => a.createdMs - b.createdMs)
      )
    },
    async removeToken(id) {
      if ((await signIns.remove(id)) || (await access.tokens.remove(id))) return true
      const removing = tokens?.remove(id).catch(explainNoQuorum(`the token ${id} may still be valid`, RETRY))
      return (await removing) ?? false
    },
    addSignInCode: (by) => codes.add(!by?.issuedElsewhere),
    async signIn(code) {
      const used = codes.use(code)
      if (used === undefined && !(await useForeignCode?.(code))) return undefined
      const isOwn = used?.isOwn === true
      let isRight = false
      try {
        await clock?.check('sign in')
        isRight = true
        if (tokens !== undefined) return (await tokens.add(SIGN_IN, isOwn)).token
      } catch (error) {
        // A local sign-in has the rights of this node's operator.
        if (!isOwn || !CairnError.is(error))
          return explainNoQuorum('cannot sign in', 'run cairn open on this node')(error)
      }
      return await signIns.add({ isRight })
    }
  }
}

const OWN_TOKEN = "use another node, or this node's own token, in the file `token` of its data directory"
const RETRY = 'retry when more nodes are online; if they are lost for good: cairn recover'
const LOCAL = `${RETRY}. Tokens for this node alone need no quorum: add --local`

function explainNoQuorum(outcome: string, hint: string): (cause: unknown) => never {
  return (cause) => {
    if (!CairnError.is(cause, 'TOO_FEW_REPLICAS')) throw cause
    throw new CairnError('TOO_FEW_REPLICAS', `${outcome}: the list of tokens has no quorum`, { cause, hint })
  }
}

function expired({ id, expiresMs = 0, signIn }: Principal): CairnError {
  return new CairnError('UNAUTHORIZED', `the token ${id} expired at ${new Date(expiresMs).toISOString()}`, {
    hint: signIn ? 'sign in again: cairn open' : 'create a new one: cairn token add --may RIGHT'
  })
}
