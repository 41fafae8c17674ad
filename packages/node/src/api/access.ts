/** Access control for a node's HTTP interfaces: scoped tokens and allowed CORS origins. */

/**
 * A token's permission. `read`: read everything that needs no encryption key. `put`: store files and pins.
 * `name:photos`: modify that name.
 */
export type Right = 'read' | 'put' | `name:${string}`

export interface AccessToken {
  /** Identifies the token for listing and removal. It grants no access. */
  id: string
  may: readonly Right[]
  createdMs: number
  /** Expiry time, ms since the Unix epoch. If absent, the token is valid until it is removed. */
  expiresMs?: number
}

/** Tokens and origins are stored in the data directory and are valid on this node only. */
export interface Access {
  readonly tokens: {
    /**
     * Creates a token. Its text is returned only once, because only its hash is stored.
     * @throws BAD_REQUEST if there are too many tokens
     */
    add(request: { may: readonly Right[]; lifetimeMs?: number }): Promise<AccessToken & { token: string }>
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
