/** Access control for a node's HTTP interfaces: scoped tokens and allowed CORS origins. */
import type { LinkServers, PeerId } from '@cairn/core'

/**
 * A token's permission. `read`: read everything that needs no encryption key. `put`: store files and pins.
 * `read:photos`: read that name, and content whose CID the holder knows. `name:photos`: modify that name.
 * `add:photos`: store objects under free keys of that bucket.
 */
export type Right = 'read' | 'put' | `read:${string}` | `name:${string}` | `add:${string}`

export interface AccessToken {
  /** Identifies the token for listing and removal. It grants no access. */
  id: string
  may: readonly Right[]
  createdMs: number
  /** Expiry time, ms since the Unix epoch. If absent, the token is valid until it is removed. */
  expiresMs?: number
  /** Free text that says who uses the token. */
  label?: string
}

export interface TokenRequest {
  may: readonly Right[]
  lifetimeMs?: number
  label?: string
}

export interface ListedToken extends Omit<AccessToken, 'may'> {
  /** Only a sign-in has `all`. */
  may: readonly (Right | 'all')[]
  /** The latest use on any node, ms since the Unix epoch. Absent if none is known. */
  lastUsedMs?: number
  /** Valid on this node only. */
  local?: true
  /** The token of a browser that signed in to the web UI. */
  signIn?: true
}

/** An authenticated token. A node's full-access token has no id. */
export interface Principal extends Partial<Omit<ListedToken, 'may'>>, Pick<ListedToken, 'may'> {
  /**
   * Another node could have issued it. It therefore reaches neither this machine's settings nor what this
   * node's encryption key protects.
   */
  issuedElsewhere?: true
}

/** The tokens that a node accepts. In a private network they are valid, and revoked, on every node. */
export interface CredentialRegistry {
  /** Undefined for an unknown token. @throws UNAUTHORIZED if it has expired, TOO_FEW_REPLICAS */
  authenticate(text: string): Promise<Principal | undefined>
  /**
   * Creates a token. Its text is returned only once, because only its hash is stored.
   * @param by who requests it; this node's operator by default
   * @throws BAD_REQUEST if there are too many tokens, TOO_FEW_REPLICAS unless it is local
   */
  addToken(
    request: TokenRequest & { local?: boolean },
    by?: Principal
  ): Promise<ListedToken & { token: string }>
  /** Oldest first, including recently expired ones. @throws TOO_FEW_REPLICAS unless `local` is set */
  listTokens(options?: { local?: boolean }): Promise<ListedToken[]>
  /** Returns false if there is no such token. @throws TOO_FEW_REPLICAS */
  removeToken(id: string): Promise<boolean>
  /** Creates a single-use code for the web UI, valid for an hour. */
  addSignInCode(by?: Principal): string
  /** Exchanges a code of any online node for a new token. Undefined if it is used, expired or unknown. */
  signIn(code: string): Promise<string | undefined>
  /** Records the use of an S3 key, in memory. */
  recordUse(id: string): void
  /** Adds the time of last use to tokens or S3 keys, after asking the online nodes. */
  withLastUse<T extends { id: string; createdMs: number }>(
    credentials: readonly T[]
  ): Promise<(T & { lastUsedMs?: number })[]>
}

/** The tokens and origins that are valid on this node only. */
export interface Access {
  readonly tokens: {
    /**
     * Creates a token. Its text is returned only once, because only its hash is stored.
     * @throws BAD_REQUEST if there are too many tokens
     */
    add(request: TokenRequest): Promise<AccessToken & { token: string }>
    /** Lists tokens, oldest first, including recently expired ones. */
    list(): AccessToken[]
    /** Returns false if there is no such token. */
    remove(id: string): Promise<boolean>
    /** Looks up a token by its text, even if it has expired. */
    find(text: string): AccessToken | undefined
  }
  /** Web origins that may call the API, such as `https://app.example`. */
  readonly origins: {
    add(origin: string): Promise<void>
    list(): string[]
    remove(origin: string): Promise<boolean>
    has(origin: string): boolean
  }
}

export interface LinkAnnouncement {
  /** The origin of the server. */
  url: string
  /** It listens on all addresses and has no host name, so any address of the machine leads to it. */
  isWildcard: boolean
}

export interface NodeLinkServers {
  /** Tells the nodes that ask that this one serves share links, until the result is called. */
  announce(server: LinkAnnouncement): () => void
  /** Asks the online nodes, unless this one serves links to the internet. */
  find(): Promise<LinkServers>
}

/** A signed link that is listed so that it can be revoked. */
export interface SharedLink {
  id: string
  /** The name and path, as the user saw them. */
  title: string
  /** The link's URL, without the origin. */
  path: string
  createdMs: number
  untilMs: number
}

export interface SharedLinks {
  has(id: string): boolean
  /** The links that have not expired. */
  list(nowMs: number): SharedLink[]
  /** Durable when it resolves. @throws TOO_LARGE */
  add(link: SharedLink): Promise<void>
  /** Durable when it resolves. @throws NOT_FOUND */
  remove(id: string): Promise<void>
}

/** What lets a client with one URL fail over to other nodes. */
export interface ApiFailover {
  /** The online members with an HTTP API. Empty if this token must be sent to no other node. */
  members(principal: Principal): Promise<{ id: PeerId; url: string }[]>
  /** Signs the challenge together with the announced URL. @throws NOT_FOUND if there is none */
  prove(challenge: string): Uint8Array
}
