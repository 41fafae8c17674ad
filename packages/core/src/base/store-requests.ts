/**
 * Pending store requests and their continuations. All modules draw tokens from one counter, so the token
 * alone identifies the request that a reply belongs to.
 */
export interface Tokens {
  next: number
}

/** Pending requests. Each continuation gets the reply and the view at the time it arrives. */
export interface StoreRequests<Answer, Context, Action> {
  readonly tokens: Tokens
  readonly open: Map<number, (answer: Answer, context: Context) => Action[]>
}

export const createTokens = (): Tokens => ({ next: 1 })

export function createStoreRequests<A, S, X>(tokens = createTokens()): StoreRequests<A, S, X> {
  return { tokens, open: new Map() }
}

/** @param request builds the request from its token */
export function requestFromStore<A, S, X>(
  { tokens, open }: StoreRequests<A, S, X>,
  request: (token: number) => X,
  then: (answer: A, context: S) => X[]
): X[] {
  const token = tokens.next++
  open.set(token, then)
  return [request(token)]
}

/** Ignores a reply to another module's request, and a duplicate. */
export function onStoreAnswer<A extends { token: number }, S, X>(
  { open }: StoreRequests<A, S, X>,
  answer: A,
  context: S
): X[] {
  const then = open.get(answer.token)
  open.delete(answer.token)
  return then?.(answer, context) ?? []
}
